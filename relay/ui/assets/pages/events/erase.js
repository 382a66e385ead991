// @ts-check
// Erases the payloads of all events with a reference, after it has counted them.
import {html, useState, useEffect, useRef, apiRequest, count, plural, Text} from '../../kit.js';
import {
  ActionButton,
  Checkbox,
  ErrorNote,
  Field,
  Modal,
  Select,
  SubmitButton,
  toast,
  useForm,
} from '../../components/parts.js';

/**
 * @typedef {{webhook_id: string, webhook_name: string, event: string, waiting: number, failed: number}} Cancelled
 * @typedef {{events: number, by_event: Record<string, number>, by_field: Record<string, number>,
 *   deliveries?: Cancelled[], types_without_references: string[], next_cursor: string | null}} Erasure
 * @typedef {Erasure & {ref: string, anywhere?: true, inAnyField: number}} Counted
 */

/** @type {(a: Record<string, number>, b: Record<string, number>) => Record<string, number>} */
function addCounts(a, b) {
  const sum = new Map(Object.entries(a));
  for (const [name, n] of Object.entries(b)) sum.set(name, (sum.get(name) ?? 0) + n);
  return Object.fromEntries(sum);
}

/** @type {(a?: Cancelled[], b?: Cancelled[]) => Cancelled[]} */
function addDeliveries(a = [], b = []) {
  const sum = new Map();
  for (const d of [...a, ...b]) {
    const key = d.webhook_id + ' ' + d.event;
    const {waiting = 0, failed = 0} = sum.get(key) ?? {};
    sum.set(key, {...d, waiting: waiting + d.waiting, failed: failed + d.failed});
  }
  return [...sum.values()];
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
      deliveries: addDeliveries(total.deliveries, step.deliveries),
    };
  }
  return total;
}

/** @param {{reference?: string, onErased: () => void, onClose: () => void}} props */
export function EraseDialog({reference = '', onErased, onClose}) {
  const [counted, setCounted] = useState(/** @type {Counted | null} */ (null));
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

  /** @param {{ref: string, field?: string, anywhere?: true, dry_run?: boolean}} body */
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
  const [allFields, setAllFields] = useState(false);
  // An address means the same person in every field, but a number doesn't.
  const isAddress = (/** @type {string} */ ref) => ref.includes('@');
  const form = useForm({ref: reference}, async values => {
    const ref = values.ref.trim();
    if (!ref) throw {field: 'ref', message: 'Enter a reference.'};

    const anywhere = allFields || isAddress(ref) || undefined;
    const selected = await run({ref, anywhere, dry_run: true});
    const all = anywhere ? selected : await run({ref, anywhere: true, dry_run: true});
    onCounted({...selected, ref, anywhere, inAnyField: all.events});
  });

  return html`<form class="stack" novalidate onSubmit=${form.onSubmit}>
    <p>Erases the payloads of all events about one shopper or order. You see their number first.</p>
    <${Field} label="Reference" hint="A whole e-mail address, customer ID or order ID." error=${form.errorOf('ref')}>
      <input spellcheck=${false} ...${form.input('ref')}/></>
    ${
      isAddress(form.values.ref)
        ? html`<p class="soft">An e-mail address is searched for in all fields.</p>`
        : html`<${Checkbox} checked=${allFields} onChange=${setAllFields}>Search all fields, not only references</>`
    }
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
      onErased(await run({ref: counted.ref, anywhere: counted.anywhere, field: field || undefined}));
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
  const [selection, setSelection] = useState({...counted, field: ''});
  const {events} = selection;
  const elsewhere = counted.inAnyField - events;
  const countAgain = async () => {
    const result = await run({ref: counted.ref, field: field || undefined, dry_run: true});
    setSelection({...result, field});
  };

  // The second click of a double click on Count events must not erase them.
  const onClick = (/** @type {MouseEvent} */ e) => e.detail > 1 && e.preventDefault();
  return html`<form class="stack" onSubmit=${form.onSubmit}>
    <p class="wrap" role="status"><b>${plural(events, 'event has', 'events have')}</b> the reference
      “<${Text}>${counted.ref}</>”${counted.anywhere && ' in some field'}.</p>
    <${Details} of=${selection}/>
    ${
      elsewhere > 0 &&
      html`<div class="note warn wrap"><b>${plural(elsewhere, 'other event has', 'other events have')}</b> the value in
        another field, and won’t be erased. To include them, go back and search all fields.</div>`
    }
    ${
      fields.length > 1 &&
      !counted.anywhere &&
      !counted.ref.includes('@') &&
      html`<${Field} label="Field" hint="An order and a customer with the same number may belong to different people.">
        <${Select} value=${field} options=${[['', 'All fields'], ...fields]}
          onChange=${field => form.change({field})}/></>`
    }
    <${Deliveries} title="These deliveries will be skipped:" of=${selection}/>
    <p>${
      events > 0
        ? 'The events lose their payloads, and their waiting and failed deliveries. This can’t be undone.'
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
    still have the payloads. To find other events that contain the value, search for it as text.</div>
  <${Details} of=${erased}/>
  <${Deliveries} title="These deliveries were skipped:" of=${erased}/>`;

/** @param {{title: string, of: Erasure}} props */
function Deliveries({title, of: {deliveries = []}}) {
  if (deliveries.length === 0) return null;

  const line = (/** @type {Cancelled} */ d) => {
    const counts = [
      d.waiting > 0 && `${count(d.waiting)} waiting`,
      d.failed > 0 && `${count(d.failed)} failed`,
    ];
    return html`<div>${d.event} to <${Text}>${d.webhook_name}</>: ${counts.filter(Boolean).join(', ')}</div>`;
  };
  return html`<div class="note warn wrap"><b>${title}</b>${deliveries.map(line)}</div>`;
}

/** @param {{of: Erasure}} props */
function Details({of: {events, by_event, by_field, types_without_references: skipped}}) {
  const list = (/** @type {Record<string, number>} */ counts) =>
    Object.entries(counts)
      .map(([name, n]) => `${name} (${count(n)})`)
      .join(', ');

  const elsewhere = events - Object.values(by_field).reduce((sum, n) => sum + n, 0);
  const fields = list(elsewhere > 0 ? {...by_field, 'other or unknown': elsewhere} : by_field);

  return html`
    ${events > 0 && html`<p class="soft wrap">Types: ${list(by_event)}<br/>Fields: <${Text}>${fields}</></p>`}
    ${
      skipped.length > 0 &&
      html`<div class="note warn wrap"><b>Not searched:</b> ${skipped.join(', ')}. To include these events, search all
        fields, or give their types references on the page Event types.</div>`
    }`;
}
