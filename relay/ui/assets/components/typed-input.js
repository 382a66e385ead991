// @ts-check
// Notices text that was typed into a dialog, so that the dialog can ask before it discards the text.
import {backGuards, useEffect, useRef} from '../kit.js';

const textFields = 'textarea, input:not([type=checkbox], [type=radio], [type=search])';

/**
 * useTypedInput returns a function that reports whether a field of the dialog has another text than at first. While
 * one has, Back is undone and calls onBack, and the browser asks before it unloads a form.
 * @param {{current?: HTMLDialogElement}} dialog
 * @param {() => void} onBack
 */
export function useTypedInput(dialog, onBack) {
  /** @type {Map<HTMLInputElement, string>} */
  const firstValues = useRef(new Map()).current;
  const changedFields = () =>
    [...firstValues.keys()].filter(field => field.isConnected && field.value !== firstValues.get(field));

  useEffect(() => {
    let entry = {state: history.state, address: location.href};

    const remember = ({type, target}) => {
      if (target.closest('dialog') !== dialog.current || !target.matches(textFields)) return;

      entry = {state: history.state, address: location.href};
      // A file can be dropped on a field that has never had the focus.
      if (!firstValues.has(target)) firstValues.set(target, type === 'focusin' ? target.value : '');
    };
    const undoBack = () => {
      if (!dialog.current.open || changedFields().length === 0) return false;

      history.pushState(entry.state, '', entry.address);
      onBack();
      return true;
    };
    // A name that confirms a deletion is in no form, and the deletion itself may load another document.
    const askBeforeUnload = (/** @type {Event} */ e) =>
      changedFields().some(field => field.form) && e.preventDefault();

    const listeners = new AbortController();
    const options = {signal: listeners.signal};
    dialog.current.addEventListener('focusin', remember, options);
    dialog.current.addEventListener('input', remember, options);
    addEventListener('beforeunload', askBeforeUnload, options);
    backGuards.add(undoBack);
    return () => {
      listeners.abort();
      backGuards.delete(undoBack);
    };
  }, []);

  return () => changedFields().length > 0;
}
