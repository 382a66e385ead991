// Components that all pages share: badges, buttons, panels, dialogs and form fields.
import {
  html,
  render,
  useState,
  useEffect,
  useLayoutEffect,
  useRef,
  useMemo,
  useEventTypes,
  errorText,
  cloneElement,
  Link,
  Text,
  Time,
} from '../kit.js';
import {toast, announce, Toasts} from './toasts.js';
import {errorAtField} from '../text/error-text.js';
import {useTypedInput} from './typed-input.js';

export {toast, Toasts};
export {TimeRange, timeFilter} from './time-range.js';
export {useForm, fieldError, requireFields} from './use-form.js';
import {capitalized, outcomes, webhookStates} from '../text/words.js';

export const logo = html`<svg viewBox="0 0 32 32" aria-hidden="true">
  <rect width="32" height="32" rx="8" fill="#5b5bd6"/>
  <path d="M9 11h8M9 16h14M9 21h8m2-13 5 3.5m-5 12.5 5-3.5"
    stroke="#fff" stroke-width="2.6" stroke-linecap="round" fill="none"/></svg>`;

// A badge shows a state of the API: its colour, and its name where that isn't the word itself.
const badgeColours = Object.fromEntries(
  Object.entries({
    good: ['active', 'output', 'finished', 'ready'],
    warn: ['running', 'starting', 'leaving', 'drained', 'coming', 'paused', 'unsuccessful'],
    bad: ['error', 'failing', 'quarantined', 'unreachable', 'unfit', 'no leader'],
  }).flatMap(([colour, states]) => states.map(state => [state, colour])),
);
const badgeNames = {
  coming: 'Starting',
  output: 'Changed',
  quarantined: 'Plugin stopped',
};
export function Badge({is}) {
  const {label, tone = ''} = outcomes[is] ?? {
    label: badgeNames[is] || capitalized(is),
    tone: badgeColours[is],
  };
  return html`<span class=${'badge ' + tone}>${label}</span>`;
}

/** StateBadge shows the state of a webhook, which the server decides. */
export const StateBadge = ({state}) =>
  html`<span class=${'badge ' + stateColours[state.severity]}>${webhookStates[state.summary]}</span>`;
export const stateColours = {ok: 'good', notice: 'warn', problem: 'bad'};

export const LiveStatus = ({connected, otherwise = 'Connecting …'}) => html`
  <span class="soft small row" role="status"><i class=${'dot ' + (connected ? 'on' : '')}></i>
    ${connected ? 'Live' : otherwise}</span>`;

const maxInPlace = 24; // characters; a longer result, such as a warning, is a toast

/**
 * ActionButton is disabled while its action runs. Then it shows the text success in its place for some
 * seconds: a text, or a function that makes one from the action's result. An error is a toast.
 * @param {{action: () => any, success?: string | ((result: any) => string), children?: any, [prop: string]: any}} props
 */
export function ActionButton({action, success, children, ...rest}) {
  const [state, setState] = useState({isBusy: false, done: ''});
  const current = useRef({isBusy: false, done: '', doneAt: 0, isGone: false}).current;
  const update = changes => {
    Object.assign(current, changes);
    if (!current.isGone) setState({isBusy: current.isBusy, done: current.done});
  };
  const showSuccess = text => {
    if (!text) return update({isBusy: false});
    if (current.isGone || text.length > maxInPlace) {
      toast(text);
      return update({isBusy: false});
    }
    announce(text);
    update({isBusy: false, done: text, doneAt: performance.now()});
    setTimeout(() => update({done: ''}), 3000);
  };
  const run = async e => {
    e.stopPropagation();
    if (current.isBusy || current.done || isRepeatedClick(e)) return;
    update({isBusy: true});
    try {
      const result = await action();
      showSuccess(typeof success === 'function' ? success(result) : success);
    } catch (error) {
      toast(errorText(error), {isError: true});
      update({isBusy: false});
    }
  };
  // What the button says may be gone with the button before anyone has read it.
  const leave = () => {
    current.isGone = true;
    if (current.done && performance.now() - current.doneAt < 700) toast(current.done);
  };
  useEffect(() => leave, []);

  const button = useRef();
  useLayoutEffect(() => () => keepFocusNear(button.current), []);

  const {isBusy, done} = state;
  return html`<button type="button" ref=${button} ...${rest} aria-disabled=${isBusy || done ? 'true' : undefined}
    aria-busy=${isBusy} data-done=${done ? '' : undefined} onClick=${run}>
    ${done ? html`<span aria-hidden="true">✓</span> ${done}` : children}</button>`;
}

/**
 * keepFocusNear passes on the focus of a button that is about to be removed: to a neighbouring row, or else to the
 * closest element around it that remains.
 * @param {HTMLElement} button
 */
function keepFocusNear(button) {
  if (document.activeElement !== button) return;

  const row = button.closest('tr');
  /** @type {HTMLElement[]} */
  const nearby = [row?.nextElementSibling, row?.previousElementSibling].map(tr =>
    tr?.querySelector('a, button'),
  );
  for (let around = button.closest('table') ?? button; around; around = around.parentElement)
    nearby.push(around);

  queueMicrotask(() => {
    if (document.activeElement !== document.body) return;

    const next = nearby.find(element => element?.isConnected);
    if (!next) return;

    if (!next.matches('a, button, [tabindex]')) next.tabIndex = -1;
    next.focus({preventScroll: true});
  });
}

// isRepeatedClick recognizes the second click of a double click. What it hits may have appeared under
// the pointer after the first.
export const isRepeatedClick = e => e.detail > 1;

/**
 * SubmitButton submits a form of useForm, and is disabled while that is saved. Outside its form it needs
 * the form's id in formId.
 * @param {{form: {isBusy: boolean}, formId?: string, children?: any, [prop: string]: any}} props
 */
export const SubmitButton = ({form, formId, children, ...rest}) =>
  html`<button type="submit" class="main" form=${formId} ...${rest} aria-disabled=${form.isBusy ? 'true' : undefined}
    aria-busy=${form.isBusy}>${children}</button>`;

/**
 * Modal is the browser's dialog, which keeps the focus inside and closes with Escape, or with a click
 * beside it unless it has a form. It asks before that, or Back, discards typed text. With confirm, such as
 * "I have saved it", only the button of that name closes it.
 * @param {{title: string, onClose: () => void, drawer?: boolean, confirm?: string, children?: any}} props
 */
export function Modal({title, onClose, drawer, confirm, children}) {
  const dialog = useRef();
  const isConfirmed = useRef(false);
  const pressed = useRef(); // a selection of text may end beside the dialog
  const close = () => dialog.current.close();

  const [isAsking, setAsking] = useState(false);
  const hasTyped = useTypedInput(dialog, () => setAsking(true));
  const closeOrAsk = () => (hasTyped() ? setAsking(true) : close());
  // Browsers let a dialog refuse only one cancel event in a row, so the key is handled before it becomes one.
  const onEscape = e => {
    const isOwn = e.target.closest('dialog') === dialog.current;
    if (!isOwn || e.defaultPrevented || e.isComposing || !hasTyped()) return;

    e.preventDefault();
    if (!e.repeat) setAsking(!isAsking);
  };

  const onConfirm = e => {
    if (isRepeatedClick(e)) return;
    isConfirmed.current = true;
    close();
  };
  const onClick = e => {
    const isBeside = e.target === dialog.current && pressed.current === dialog.current;
    if (isBeside && !confirm && !dialog.current.querySelector('form')) closeOrAsk();
  };
  const onClosed = () => {
    if (!confirm || isConfirmed.current) return onClose();
    dialog.current.showModal(); // some browsers close a dialog whatever it says
  };
  useLayoutEffect(() => {
    dialog.current.showModal();
  }, []); // before anyone can press Escape
  return html`<dialog ref=${dialog} class=${drawer ? 'drawer' : ''} aria-label=${title}
      closedby=${confirm ? 'none' : undefined} onClose=${onClosed} onClick=${onClick}
      onKeyDown=${e => e.key === 'Escape' && onEscape(e)} onCancel=${e => e.target === dialog.current && onEscape(e)}
      onPointerDown=${e => (pressed.current = e.target)}>
    <header><h2><${Text}>${title}</></h2>
      ${!confirm && html`<button type="button" aria-label="Close" onClick=${closeOrAsk}>✕</button>`}
      ${isAsking && html`<${DiscardQuestion} onKeep=${() => setAsking(false)} onDiscard=${close}/>`}</header>
    <div class="in">${children}
      ${
        confirm &&
        html`<div class="row">
          <button type="button" class="main" onClick=${onConfirm}>${confirm}</button></div>`
      }
    </div>
    <${Toasts}/>
  </dialog>`;
}

/**
 * DiscardQuestion takes the focus, and gives it back when it goes. It is not the browser's confirm(), which a frame
 * around the portal may forbid.
 * @param {{onKeep: () => void, onDiscard: () => void}} props
 */
function DiscardQuestion({onKeep, onDiscard}) {
  const keep = useRef();
  useLayoutEffect(() => {
    const before = /** @type {HTMLElement} */ (document.activeElement);
    keep.current.focus();
    return () => before.focus();
  }, []);

  return html`<div class="note warn row question" role="alert"><span class="grow">Discard what you typed?</span>
    <button type="button" class="main" ref=${keep} onClick=${onKeep}>Keep editing</button>
    <button type="button" onClick=${e => isRepeatedClick(e) || onDiscard()}>Discard</button></div>`;
}

/**
 * showDialog draws a Modal outside the page, because the row or note that opens it may disappear meanwhile. It returns
 * the answer that was passed to close, or '' if the dialog was closed in another way.
 * @param {(props: {close: (answer: string) => void, onClose: (value?: any) => void}) => any} draw
 */
export async function showDialog(draw) {
  const opener = document.activeElement;
  const container = document.body.appendChild(document.createElement('div'));
  const close = answer => container.querySelector('dialog').close(answer);
  const listeners = new AbortController();
  const options = {signal: listeners.signal};
  for (const name of ['navigated', 'signedout']) addEventListener(name, () => close(''), options);

  // If the dialog has typed text, Back was undone before this listener runs.
  const address = location.href;
  addEventListener('popstate', () => location.href === address || close(''), options);

  await new Promise(onClose => render(draw({close, onClose}), container));
  const answer = container.querySelector('dialog').returnValue;

  listeners.abort();
  render(null, container);
  container.remove();
  if (!opener.isConnected) document.querySelector('main')?.focus({preventScroll: true});
  return answer;
}

export const Panel = ({title, actions, children, flush, id}) => html`<section class="panel" id=${id}>
  ${title && html`<header><h2>${title}</h2>${actions}</header>`}
  ${
    flush
      ? html`<div class="scroll" tabindex="0" role="region" aria-label=${title || 'Table'}>${children}</div>`
      : html`<div class="in">${children}</div>`
  }
</section>`;

// Cards show numbers: [number, label, colour].
export const Cards = ({all}) =>
  html`<div class="cards">${all.map(
    ([number, label, colour = '']) => html`
  <div class="card"><b class=${colour}>${number}</b><span>${label}</span></div>`,
  )}</div>`;

export const Empty = ({title, children}) => html`<div class="empty"><h2>${title}</h2>${children}</div>`;
export const NoMatches = ({what, onClear, children}) => html`<${Panel}><${Empty} title=${`No ${what} match`}>
  ${children}<button type="button" onClick=${onClear}>Clear filters</button></></>`;

export const ErrorNote = ({error, retry}) => html`<div class="note bad" role="alert">
  <${Text}>${errorText(error)}</> ${retry && html`<button class="plain" onClick=${retry}>Try again</button>`}</div>`;

// asSentence leaves a first word alone that is a name, such as max_retries or order.created.
const asSentence = text => text.replace(/^[a-z]+ /, capitalized);

export const Warnings = ({all}) =>
  all?.map(
    warning => html`
  <div class="note warn" role="status"><${Text}>${asSentence(errorText(warning))}</></div>`,
  );

const OutdatedNote = ({
  error,
  since,
  retry,
}) => html`<div class=${'note bad not-updated ' + error.code} role="alert">
  <${Text}>${errorText(error)}</> This is the state of <${Time} exact at=${since}/>.
  ${retry && html` <button class="plain" onClick=${retry}>Try again</button>`}</div>`;

// Loaded draws data from useApi or useList, with warnings and errors above it. Old data stays
// visible below an error, with its time.
export function Loaded({of: {data, warnings, error, reload}, children}) {
  const loadedAt = useMemo(() => new Date().toISOString(), [data]);
  if (!data && error) return html`<${ErrorNote} error=${error} retry=${reload}/>`;
  if (!data) return html`<p class="boot" role="status">Loading …</p>`;

  return html`<${Warnings} all=${warnings}/>
    ${error && html`<${OutdatedNote} error=${error} since=${loadedAt} retry=${reload}/>`}${children(data)}`;
}

// Field labels a control, its first child, and connects it to its hint or error. An error is a text, or has a field and
// a message.
let fieldCount = 0;
export function Field({label, hint, error, children}) {
  const id = useMemo(() => 'field' + ++fieldCount, []);
  const [control, ...others] = [children].flat();
  const described = error
    ? {'aria-invalid': 'true', 'aria-describedby': id + '-error'}
    : hint && {'aria-describedby': id + '-hint'};
  return html`<div class="field"><label for=${id}>${label}</label>${cloneElement(control, {id, ...described})}${others}
    ${
      error
        ? html`<span class="fault" id=${id + '-error'} role="alert">
          ${typeof error === 'string' ? error : errorAtField(error, label)}</span>`
        : hint && html`<span class="hint" id=${id + '-hint'}>${hint}</span>`
    }</div>`;
}

/** Fault shows the error of inputs that are not in a Field. */
export const Fault = ({error}) =>
  error && html`<span class="fault" role="alert">${errorAtField(error)}</span>`;

export const Checkbox = ({checked, onChange, children, ...rest}) => html`<label class="check">
  <input type="checkbox" checked=${checked} onChange=${e => onChange(e.target.checked)} ...${rest}/>
  ${children}</label>`;

export const Select = ({options, value, onChange, ...rest}) => html`
  <select ...${rest} value=${value} onChange=${e => onChange(e.target.value)}>
    ${options.map(([v, text]) => html`<option value=${v} selected=${v === value}>${text}</option>`)}</select>`;

// EventTypeInput is a text field that suggests event types.
export function EventTypeInput(props) {
  const [types = []] = useEventTypes();
  return html`<input list="types" autocomplete="off" ...${props}/>
    <datalist id="types">${types.map(t => html`<option value=${t.name}/>`)}</datalist>`;
}

export function CopyButton({text, label = 'Copy'}) {
  const [copied, setCopied] = useState(false);
  const copy = async () => {
    try {
      await navigator.clipboard.writeText(text);
      setCopied(true);
      setTimeout(() => setCopied(false), 1500);
    } catch {
      toast('Couldn’t copy. Select the text and copy it manually.');
    }
  };
  return html`<button type="button" class="mini" onClick=${copy}>${copied ? 'Copied' : label}</button>`;
}

// useScrollToCurrent scrolls a bar of links sideways, so that the current one is in the middle.
export function useScrollToCurrent(current) {
  const bar = useRef();
  useEffect(() => {
    const scroll = () => {
      const link = bar.current?.querySelector('[aria-current]')?.getBoundingClientRect();
      if (!link) return;
      // scrollIntoView would scroll the window too, away from the row that Back returns to.
      const {left, right} = bar.current.getBoundingClientRect();
      bar.current.scrollLeft += (link.left + link.right - left - right) / 2;
    };
    const sizes = new ResizeObserver(scroll); // it calls scroll at first, and when a link gets its count
    for (const link of bar.current?.children || []) sizes.observe(link);
    return () => sizes.disconnect();
  }, [current]);
  return bar;
}

export const Tabs = ({current, tabs, label}) => html`
  <nav class="tabs" ref=${useScrollToCurrent(current)} aria-label=${label}>${tabs.map(
    ([href, text]) => html`
    <${Link} href=${href} aria-current=${href === current ? 'page' : undefined}>${text}</>`,
  )}</nav>`;

// Choices selects one of a few options; the arrow keys move between them.
export function Choices({options, value, onChange, label}) {
  const move = e => {
    const step = {ArrowRight: 'nextElementSibling', ArrowLeft: 'previousElementSibling'}[e.key];
    const next = step && e.target[step];
    if (next) {
      next.focus();
      next.click();
    }
  };
  const choice = ([v, text]) => html`<button type="button" role="tab" aria-selected=${v === value}
    tabindex=${v === value ? 0 : -1} onClick=${() => onChange(v)}>${text}</button>`;
  return html`<div class="choices" role="tablist" aria-label=${label} onKeyDown=${move}>${options.map(choice)}</div>`;
}
