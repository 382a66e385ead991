// @ts-check
// Erases the payloads of all events with a reference, after it has counted them.
import {html, useState, useEffect, useRef, apiRequest, count, plural, Text} from '../../kit.js';
import {
  ActionButton,
  ErrorNote,
  Field,
  Modal,
  Select,
  SubmitButton,
  toast,
  useForm,
} from '../../components/parts.js';

/**
 * @typedef {{events: number, by_event: Record<string, number>, by_field: Record<string, number>,
 *   types_without_references: string[], next_cursor: string | null}} Erasure
 */

/** @type {(a: Record<string, number>, b: Record<string, number>) => Record<string, number>} */
function addCounts(a, b) {
  const sum = new Map(Object.entries(a));
  for (const [name, n] of Object.entries(b)) sum.set(name, (sum.get(name) ?? 0) + n);
  return Object.fromEntries(sum);
}

/**
 * runSteps sends requests until the last one has no cursor, and returns the sum of their results. onProgress gets the
 * number of events before each further request.
 * @param {(cursor: string | null) => Promise<Erasure>} send
 * @param {(events: number) => void} onProgress
 */
export async function runSteps(send, onProgress) {
  let total = await send(null);
  while (total.next_cursor !== null) {
    onProgress(total.events);
    const step = await send(total.next_cursor);
    total = {
      ...step,
      events: total.events + step.events,
      by_event: addCounts(total.by_event, step.by_event),
      by_field: addCounts(total.by_field, step.by_field),
    };
  }
  return total;
}

/** @param {{reference?: string, onErased: () => void, onClose: () => void}} props */
export function EraseDialog({reference = '', onErased, onClose}) {
  const [counted, setCounted] = useState(/** @type {(Erasure & {ref: string}) | null} */ (null));
  const [erased, setErased] = useState(/** @type {Erasure | null} */ (null));
  const [typed, setTyped] = useState(reference);
  const onBack = (/** @type {string} */ ref) => {
    setTyped(ref);
    setCounted(null);
  };
  const onDone = (/** @type {Erasure} */ result) => {
    setErased(result);
    onErased();
  };

  const content = () => {
    if (erased) return html`<${Result} erased=${erased}/>`;
    if (counted) return html`<${EraseForm} counted=${counted} onErased=${onDone} onBack=${onBack}/>`;
    return html`<${CountForm} reference=${typed} onCounted=${setCounted}/>`;
  };
  return html`<${Modal} title="Erase by reference" onClose=${onClose}>${content()}</>`;
}

/** useSteps returns a function that counts or erases, a line about its progress, and whether the form is gone. */
function useSteps() {
  const [events, setEvents] = useState(/** @type {number | null} */ (null));
  const isClosed = useRef(false);
  useEffect(() => () => void (isClosed.current = true), []);

  /** @param {{ref: string, field?: string, dry_run?: boolean}} body */
  const run = body => {
    const send = async (/** @type {string | null} */ cursor) => {
      // An erasure continues without its dialog.
      if (isClosed.current && body.dry_run) throw new Error('The dialog was closed.');
      return (await apiRequest('POST', '/api/events/erase', {...body, cursor})).data;
    };
    return runSteps(send, setEvents).finally(() => setEvents(null));
  };
  const progress =
    events !== null &&
    html`<p class="soft" role="status">${plural(events, 'event')} so far. Keep this dialog open.</p>`;
  return {run, progress, isClosed};
}

function CountForm({reference, onCounted}) {
  const {run, progress} = useSteps();
  const form = useForm({ref: reference}, async values => {
    const ref = values.ref.trim();
    if (!ref) throw {field: 'ref', message: 'Enter a reference.'};
    onCounted({...(await run({ref, dry_run: true})), ref});
  });

  return html`<form class="stack" novalidate onSubmit=${form.onSubmit}>
    <p>Erases the payloads of all events about one shopper or order. You see their number first.</p>
    <${Field} label="Reference" hint="A whole e-mail address, customer ID or order ID." error=${form.errorOf('ref')}>
      <input spellcheck=${false} ...${form.input('ref')}/></>
    ${progress}
    ${form.error && html`<${ErrorNote} error=${form.error}/>`}
    <div class="row"><${SubmitButton} form=${form}>Count events</></div></form>`;
}

function EraseForm({counted, onErased, onBack}) {
  const {run, progress, isClosed} = useSteps();
  const form = useForm({field: ''}, async ({field}) => {
    if (field !== selection.field) return countAgain(); // Enter submits a form without its button too

    const warn = (/** @type {Event} */ e) => e.preventDefault();
    addEventListener('beforeunload', warn);
    try {
      onErased(await run({ref: counted.ref, field: field || undefined}));
    } catch (error) {
      const failure = {message: 'The erasure is not complete: ' + error.message};
      if (isClosed.current) toast(failure.message, {isError: true});
      throw failure;
    } finally {
      removeEventListener('beforeunload', warn);
    }
  });

  const fields = Object.keys(counted.by_field).map(name => [name, name]);
  const {field} = form.values;
  // by_field counts an event only once, so a selected field may match more events than it says.
  const [selection, setSelection] = useState({field: '', events: counted.events});
  const {events} = selection;
  const countAgain = async () => {
    const result = await run({ref: counted.ref, field: field || undefined, dry_run: true});
    setSelection({field, events: result.events});
  };

  // The second click of a double click on Count events must not erase them.
  const onClick = (/** @type {MouseEvent} */ e) => e.detail > 1 && e.preventDefault();
  return html`<form class="stack" onSubmit=${form.onSubmit}>
    <p class="wrap" role="status"><b>${plural(counted.events, 'event has', 'events have')}</b> the reference
      “<${Text}>${counted.ref}</>”.</p>
    <${Details} of=${counted}/>
    ${
      fields.length > 1 &&
      !counted.ref.includes('@') &&
      html`<${Field} label="Field" hint="An order and a customer with the same number may belong to different people.">
        <${Select} value=${field} options=${[['', 'All fields'], ...fields]}
          onChange=${field => form.change({field})}/></>`
    }
    <p>${
      events > 0
        ? 'Their payloads are deleted, and their pending and failed deliveries are cancelled. This can’t be undone.'
        : 'If an earlier erasure was interrupted, its data may still be on a disk.'
    }</p>
    ${progress}
    ${form.error && html`<${ErrorNote} error=${form.error}/>`}
    <div class="row">${
      selection.field === field
        ? html`<${SubmitButton} class="danger" form=${form} onClick=${onClick}>
          ${events > 0 ? 'Erase ' + plural(events, 'event') : 'Finish earlier erasure'}</>`
        : html`<${ActionButton} type="button" class="main" action=${countAgain}>Count events</>`
    }<button type="button" disabled=${form.isBusy} onClick=${() => onBack(counted.ref)}>Back</button></div></form>`;
}

const Result = ({erased}) => html`
  <div class="note good" role="status"><b>Erased ${plural(erased.events, 'event')}.</b> Backups from before now
    still have the payloads. To find the value in fields that are not references, search for it as text.</div>
  <${Details} of=${erased}/>`;

/** @param {{of: Erasure}} props */
function Details({of: {events, by_event, by_field, types_without_references: skipped}}) {
  const list = (/** @type {Record<string, number>} */ counts) =>
    Object.entries(counts)
      .map(([name, n]) => `${name} (${count(n)})`)
      .join(', ');

  return html`
    ${events > 0 && html`<p class="soft wrap">Types: ${list(by_event)}<br/>Fields: <${Text}>${list(by_field)}</></p>`}
    ${
      skipped.length > 0 &&
      html`<div class="note warn wrap"><b>Not searched:</b> ${skipped.join(', ')}. To include these events, give their
        types references on the page Event types.</div>`
    }`;
}
