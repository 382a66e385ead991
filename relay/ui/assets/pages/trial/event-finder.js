// @ts-check
// A field that finds a past event by its order number, its ID, or any text in its data.
import {
  html,
  apiRequest,
  errorText,
  query,
  useDebounced,
  useEffect,
  useMemo,
  useRef,
  useState,
  Text,
  Time,
} from '../../kit.js';
import {matchesType} from '../../components/typepicker.js';
import {Excerpt} from '../../lists/excerpt.js';
import {idOf} from '../../lists/live-rows.js';
import {searchPages} from '../search/event-search.js';
import {isEventId} from '../search/search.js';

const shownEvents = 8;

/**
 * findEvents tries the searches that have an index first. Without a text, it returns the newest events.
 * @type {(text: string, filter: object, isWanted: () => boolean) => Promise<any[]>}
 */
async function findEvents(text, filter, isWanted) {
  const searches = text ? [{ref: text}, isEventId(text) && {event_id: text}, {text}] : [{}];

  const found = [];
  for (const search of searches.filter(Boolean)) {
    const load = cursor =>
      apiRequest('GET', '/api/events' + query({...filter, ...search, cursor, limit: 25}));
    const onPage = page => {
      found.push(...page.data.filter(e => e.data));
      return found.length === 0 && isWanted();
    };

    try {
      await searchPages(load, '', onPage);
    } catch (error) {
      if (error.field !== 'ref') throw error; // not every text can be a reference
    }
    if (found.length > 0 || !isWanted()) break;
  }
  return found;
}

/** hasValue reports whether a field has the text as its whole value, with or without a leading #. */
function hasValue(value, text) {
  const isLeaf = !(value instanceof Object) || value instanceof Number;
  if (isLeaf) return String(value).replace(/^#/, '') === text.replace(/^#/, '');
  return Object.values(value).some(part => hasValue(part, text));
}

/**
 * EventFinder lists the events that match: first those with the whole value, and then those of the preferred types.
 * Enter chooses the first.
 * @param {{filter?: object, preferred?: string[], onChoose: (event: any) => void}} props
 */
export function EventFinder({filter, preferred = [], onChoose}) {
  const [text, setText] = useState('');
  const [mode, setMode] = useState('closed'); // or open, or choosing: Enter waits for the result
  const [answer, setAnswer] = useState();
  const box = useRef();

  const wanted = text.trim();
  const settled = useDebounced(wanted);
  const isOpen = mode !== 'closed';
  useEffect(() => {
    if (!isOpen) return setAnswer();

    let isWanted = true;
    findEvents(settled, filter, () => isWanted).then(
      events => isWanted && setAnswer({text: settled, events}),
      error => isWanted && setAnswer({text: settled, events: [], error}),
    );
    return () => {
      isWanted = false;
    };
  }, [settled, isOpen]);

  const isAnswered = answer?.text === wanted;
  const rank = e => (hasValue(e.data, answer.text) ? 0 : 2) + (matchesType(preferred, e.event) ? 0 : 1);
  const ranked = useMemo(() => answer?.events.toSorted((a, b) => rank(a) - rank(b)), [answer]);
  const events = isAnswered ? ranked.slice(0, shownEvents) : [];
  const close = () => {
    box.current.querySelector('input').focus();
    setMode('closed');
  };
  const choose = e => {
    close();
    onChoose(e);
  };
  useEffect(() => {
    if (mode === 'choosing' && events.length > 0) choose(events[0]);
  }, [mode, isAnswered]);

  const onInput = e => {
    setText(e.target.value);
    setMode('open');
  };
  const onKeyDown = e => {
    const stops = [...box.current.querySelectorAll('input, button')];
    const step = {ArrowDown: 1, ArrowUp: -1}[e.key];

    if (e.key === 'Escape') close();
    else if (e.key === 'Enter' && e.target === stops[0]) setMode('choosing');
    else if (step && !isOpen) setMode('open');
    else if (step) stops[stops.indexOf(e.target) + step]?.focus();
    else return;
    e.preventDefault();
  };
  const onFocusOut = e => box.current?.contains(e.relatedTarget) || setMode('closed');

  // Safari doesn't focus a button that is clicked, so the list would close before the click.
  const row = e => html`<button type="button" key=${idOf(e)} onMouseDown=${down => down.preventDefault()}
      onClick=${() => choose(e)}>
    <b class="cut"><${Text}>${e.event}</></b><${Time} at=${e.accepted_at}/>
    <${Excerpt} e=${e} text=${e.references ? '' : wanted}/></button>`;
  const nothing = answer?.error ? errorText(answer.error) : 'No recent event was found.';

  return html`<div class="finder" ref=${box} onKeyDown=${onKeyDown} onfocusout=${onFocusOut}>
    <input type="search" aria-label="Find a past event" placeholder="Order number or ID" maxlength="200"
      autocomplete="off" spellcheck=${false} value=${text} onInput=${onInput} onClick=${() => setMode('open')}/>
    <div class="matches" hidden=${!isOpen}>${events.map(row)}
      <p class=${events.length > 0 ? 'unseen' : 'soft'} role="status">
        ${isOpen && (!isAnswered ? 'Searching …' : events.length > 0 ? 'Events were found.' : nothing)}</p></div>
  </div>`;
}
