// The state of a form: its values, its errors, and one request at a time.
import {useState, useRef, useLayoutEffect, useDraft} from '../kit.js';

/** @typedef {{field?: string, message: string, code?: string}} FieldError */

/**
 * isAbout reports whether an error is about a field, or a part of the field.
 * @type {(error: FieldError | undefined, name: string) => boolean}
 */
export const isAbout = (error, name) =>
  error?.field === name || !!error?.field?.startsWith(name + '.') || !!error?.field?.startsWith(name + '[');

/**
 * fieldError returns the error for the Field of a name, if it is about that field or a part of it.
 * @type {(error: FieldError | undefined, name: string) => FieldError | undefined}
 */
export const fieldError = (error, name) =>
  isAbout(error, name) ? {field: name, message: error.message} : undefined;

/**
 * requireFields throws an error that names every empty field at once. messages has a sentence for
 * each field that must not be empty.
 * @template {Record<string, any>} Values
 * @type {(values: Values, messages: Partial<Record<keyof Values, string>>) => void}
 */
export function requireFields(values, messages) {
  const isEmpty = value => (typeof value === 'string' ? !value.trim() : !value || value.length === 0);
  const errors = Object.entries(messages)
    .filter(([field]) => isEmpty(values[field]))
    .map(([field, message]) => ({field, message}));
  if (errors.length > 0) throw Object.assign(new Error('Fields are missing.'), {errors});
}

/**
 * reportBadInput points at the first number or date that is incomplete, and reports whether there is one. Its value is
 * '', which would mean no limit or no end.
 * @param {Element} container
 */
export function reportBadInput(container) {
  const input = [...container.querySelectorAll('input')].find(
    one => one.willValidate && one.validity.badInput,
  );
  input?.dispatchEvent(new Event('invalid', {bubbles: true})); // a hidden section shows itself
  input?.reportValidity();
  return Boolean(input);
}

/**
 * useForm runs save(values, initial) once, whatever is clicked meanwhile. An error that save throws
 * appears at its field, and the first bad field gets the focus and is scrolled into sight. With the
 * name of a draft, the values outlive the page until they are saved or reset.
 *
 * input(name) returns the props of an <input>, errorOf(name) the error for a Field, and error what
 * belongs to no field shown.
 * @template {Record<string, any>} Values
 * @param {Values} initial
 * @param {(values: Values, initial: Values) => any} save
 * @param {{draft?: string}} [options]
 */
export function useForm(initial, save, {draft: draftName} = {}) {
  const [draft, setDraft] = useDraft(draftName);
  /** @type {{initial: Values, values: Values}} */
  const current = draft || {initial, values: initial};
  const latest = useRef(current); // several changes in one handler add up
  latest.current = current;
  const [errors, setErrors] = useState([]);
  const [rest, setRest] = useState();
  const [isBusy, setIsBusy] = useState(false);
  const running = useRef(false);
  const savedAt = useRef(-Infinity); // until the next change
  const edits = useRef(0);
  const mustFocus = useRef(false);
  const form = useRef();
  const shownFields = useRef(new Set());
  shownFields.current = new Set();

  // Once the errors are drawn, it is known which of them have a place.
  useLayoutEffect(() => {
    setRest(errors.find(error => ![...shownFields.current].some(name => isAbout(error, name))));
  }, [errors]);
  // An error without a place is drawn one turn later. It is outside the form only where it is in sight anyway.
  useLayoutEffect(() => {
    if (!mustFocus.current) return;
    const message = form.current?.querySelector('[role=alert]');
    mustFocus.current = !message && !rest;
    message?.dispatchEvent(new Event('invalid', {bubbles: true})); // a hidden section shows itself
    message?.closest('.field')?.querySelector('input, select, textarea, button')?.focus();
    message?.scrollIntoView({block: 'nearest'});
  }, [errors, rest]);

  /** @param {Partial<Values>} part */
  const change = part => {
    latest.current = {...latest.current, values: {...latest.current.values, ...part}};
    savedAt.current = -Infinity;
    edits.current++;
    setDraft(latest.current);
    const isOld = error => Object.keys(part).some(name => isAbout(error, name));
    if (errors.some(isOld)) setErrors(errors.filter(error => !isOld(error)));
  };
  const reset = () => {
    setErrors([]);
    setDraft(undefined);
  };

  /** @param {Event} e */
  const onSubmit = async e => {
    e.preventDefault();
    const {values, initial} = latest.current;
    // The second click of a double click may come after the response to the first.
    if (running.current || performance.now() - savedAt.current < 1000) return;
    form.current = e.currentTarget;
    if (reportBadInput(form.current)) return;

    const editsBefore = edits.current;
    running.current = true;
    setIsBusy(true);
    setErrors([]);
    try {
      await save(values, initial);
      savedAt.current = performance.now();
      const isSaved = edits.current === editsBefore; // nothing was entered meanwhile
      if (draftName && isSaved) setDraft(undefined);
      else if (draftName) setDraft({...latest.current, initial: values});
    } catch (error) {
      mustFocus.current = true;
      setErrors(error.errors || [error]);
    }
    running.current = false;
    setIsBusy(false);
  };

  return {
    ...{values: current.values, initial: current.initial, isChanged: Boolean(draft)},
    ...{change, reset, error: rest, isBusy, onSubmit},
    /** @param {keyof Values & string} name */
    input: name => ({
      name,
      value: current.values[name],
      autocomplete: 'off',
      onInput: e => change(/** @type {Partial<Values>} */ ({[name]: e.target.value})),
    }),
    /** @param {string} name */
    errorOf: name => {
      shownFields.current.add(name);
      return errors.map(error => fieldError(error, name)).find(Boolean);
    },
  };
}
