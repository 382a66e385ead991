// The search field at the top of every page, and the page with its results.
import {
  html,
  useState,
  useEffect,
  useRef,
  useMemo,
  useApi,
  useWebhooks,
  useDebounced,
  useParams,
  apiRequest,
  query,
  hasRole,
  eventAddress,
  customerAddress,
  plural,
  navigate,
  Link,
  Text,
  Time,
} from '../../kit.js';
import {
  StateBadge,
  Panel,
  Empty,
  ErrorNote,
  Warnings,
  TimeRange,
  timeFilter,
} from '../../components/parts.js';
import {useEventSearch} from './event-search.js';
import {Outcome, outcomeOf, webhookIds} from '../events/event-outcome.js';
import {useCurrentEvents} from './current-events.js';
import {Excerpt, bestFirst} from '../../lists/excerpt.js';
import {StoredSince} from '../../lists/stored-since.js';
import {EraseDialog, MissingReferences, otherWarnings} from '../events/references.js';
import {idOf} from '../../lists/live-rows.js';
import {currentPath} from '../../frame/base-path.js';

export const searchPath = '/webhooks/search';
/** @param {string} text */
const searchAddress = text => searchPath + query({text});
const isSearchOpen = () => currentPath() === searchPath;
const searchedText = () => (isSearchOpen() && new URLSearchParams(location.search).get('text')) || '';

/** isSearching reports whether the focus is in the search field. */
export const isSearching = () => !!document.activeElement?.matches('.search input');

/** isEventId reports whether a text may be the ID of an event. @param {string} text */
export const isEventId = text => /^[\w-]{1,128}$/.test(text);

/** SearchField follows the address. While its page is open, it searches as the text changes. */
export function SearchField({address}) {
  const field = useRef(/** @type {HTMLInputElement | null} */ (null));
  useEffect(() => {
    if (field.current && field.current.value !== searchedText()) field.current.value = searchedText();
  }, [address]);
  useEffect(() => {
    /** @param {KeyboardEvent} e */
    const onKeyDown = e => {
      const isTyping = e.target instanceof Element && e.target.closest('input, select, textarea, dialog');
      if (e.key !== '/' || e.ctrlKey || e.metaKey || e.altKey || isTyping) return;
      e.preventDefault();
      field.current?.select();
    };
    addEventListener('keydown', onKeyDown);
    return () => removeEventListener('keydown', onKeyDown);
  }, []);
  const onInput = e => isSearchOpen() && replaceText(e.target.value);
  const onKeyDown = e => {
    if (e.key === 'Escape') {
      e.preventDefault(); // keeps the text
      e.target.blur();
    } else if (e.key === 'ArrowDown') moveToResult(e, 1);
  };
  const onSubmit = async e => {
    e.preventDefault();
    const text = e.target.elements.text.value.trim();
    if (!text) return;
    const isEvent =
      isEventId(text) &&
      (await apiRequest('GET', '/api/events/' + text).then(
        () => true,
        () => false,
      ));
    if (isEvent) navigate(eventAddress(text));
    else if (text !== searchedText()) navigate(searchAddress(text));
  };
  return html`<form class="search" role="search" onSubmit=${onSubmit}>
    <input ref=${field} type="search" name="text" maxlength="200" autocomplete="off" spellcheck=${false}
      aria-label="Search" placeholder="Order, event, webhook, customer" aria-keyshortcuts="/"
      onInput=${onInput} onKeyDown=${onKeyDown}/>
    <kbd aria-hidden="true">/</kbd></form>`;
}

/** replaceText searches for another text, at the same place of the history. @param {string} text */
function replaceText(text) {
  const params = new URLSearchParams(location.search);
  params.set('text', text);
  params.delete('in');
  navigate(searchPath + '?' + params, true);
}

/**
 * moveToResult focuses the next or the previous result, or the field above the first one.
 * @param {KeyboardEvent} e
 * @param {1 | -1} step
 */
function moveToResult(e, step) {
  const stops = /** @type {HTMLElement[]} */ ([...document.querySelectorAll('.search input, [data-result]')]);
  const next = stops[stops.indexOf(/** @type {HTMLElement} */ (document.activeElement)) + step];
  if (!next) return;
  e.preventDefault();
  next.focus();
}

export function SearchPage() {
  const [params, setParams] = useParams();
  const text = (useDebounced(params.text) || '').trim();
  // The range of a search stays while it is open, or it would begin again every minute.
  const {since, until} = useMemo(() => timeFilter(params), [text, params.range, params.since, params.until]);
  const onKeyDown = e => {
    if (e.key === 'ArrowDown') moveToResult(e, 1);
    if (e.key === 'ArrowUp') moveToResult(e, -1);
  };
  if (!text)
    return html`<div class="page"><h1>Search</h1><${Panel}><${Empty} title="What are you looking for?">
      <p>Enter an order number, an e-mail address or anything else that is in an event’s payload, an event ID, the
        name of a webhook, or the ID of a customer.</p></></></div>`;
  return html`<div class="page" onKeyDown=${onKeyDown}>
    <div class="head"><h1 class="grow">Results for “<${Text}>${text}</>”</h1>
      <div class="filters"><${TimeRange} params=${params} onChange=${setParams}/></div></div>
    <${CustomerResults} text=${text}/>
    <${WebhookResults} text=${text}/>
    <${DeletedWebhookResults} text=${text}/>
    <${EventResults} text=${text} since=${since} until=${until}/>
  </div>`;
}

const shownWebhooks = 5;
const shownCustomers = 5;

/** CustomerResults lists the customers whose ID contains the text. */
function CustomerResults({text}) {
  const {data = [], next_cursor, error} = useApi('/api/customers' + query({text, limit: shownCustomers}));
  if (error) return html`<${ErrorNote} error=${error}/>`;
  if (data.length === 0) return null;
  return html`<${Panel} title="Customers"><ul class="results">
    ${data.map(
      c => html`<li key=${c.id}><${Link} class="result" data-result href=${customerAddress(c.id)}>
        <b class="wrap">${c.id}</b><span class="soft">${plural(c.webhooks, 'webhook')}</span></></li>`,
    )}</ul>
    ${next_cursor && html`<${Link} class="more" href=${'/webhooks/customers' + query({q: text})}>More customers</>`}
  </>`;
}

/** WebhookResults lists the webhooks whose name, URL or customer contains the text. */
function WebhookResults({text}) {
  const {data = [], error} = useApi('/api/webhooks' + query({text, limit: 200}));
  // The API also finds webhooks by their event types, which would be all of them for "order".
  const found = data.filter(w =>
    [w.name, w.url, w.id, w.customer ?? ''].some(s => s.toLowerCase().includes(text.toLowerCase())),
  );
  if (error) return html`<${ErrorNote} error=${error}/>`;
  if (found.length === 0) return null;
  return html`<${Panel} title="Webhooks"><ul class="results">
    ${found.slice(0, shownWebhooks).map(
      w => html`<li key=${w.id}><${Link} class="result webhook" data-result href=${'/webhooks/' + w.id}>
        <b class="wrap"><${Text}>${w.name}</></b><span class="soft mono cut"><${Text}>${w.url}</></span>
        <${StateBadge} state=${w.state}/></></li>`,
    )}</ul>
    ${
      found.length > shownWebhooks &&
      html`<${Link} class="more" href=${'/webhooks' + query({q: text})}>More webhooks</>`
    }</>`;
}

/** DeletedWebhookResults lists the deleted webhooks whose name, URL or customer contains the text. */
function DeletedWebhookResults({text}) {
  const {data = []} = useApi('/api/deleted-webhooks' + query({text, limit: shownWebhooks}));
  if (data.length === 0) return null;
  return html`<${Panel} title="Deleted webhooks"><ul class="results">
    ${data.map(
      w => html`<li key=${w.id}><${Link} class="result webhook" data-result href=${'/webhooks/' + w.id}>
        <b class="wrap"><${Text}>${w.name}</></b><span class="soft mono cut"><${Text}>${w.url}</></span>
        <span class="soft">Deleted <${Time} at=${w.deleted_at}/></span></></li>`,
    )}</ul></>`;
}

/** EventResults lists the events that were found, and searches again after an erasure. */
function EventResults({text, since, until}) {
  const [isErasing, setIsErasing] = useState(false);
  const [erasures, setErasures] = useState(0);

  return html`<${ReferenceResults} key=${erasures} text=${text} since=${since} until=${until}
      onErase=${() => setIsErasing(true)}/>
    ${
      isErasing &&
      html`<${EraseDialog} reference=${text} onErased=${() => setErasures(n => n + 1)}
        onClose=${() => setIsErasing(false)}/>`
    }`;
}

/**
 * ReferenceResults lists the events that have the text as a reference. It searches all payloads instead if there is no
 * such event, or if the user asks for it.
 */
function ReferenceResults({text, since, until, onErase}) {
  const [params, setParams] = useParams();
  const search = useEventSearch('/api/events' + query({ref: text, since, until, limit: 25}));
  const isEmpty = search.rows.length === 0;
  const isLoading = search.isSearching && (search.cursor === '' || isEmpty) && !search.error;
  if (isLoading) return html`<${Panel} title="Events"><p class="soft" role="status">Searching …</p></>`;
  if (params.in === 'payloads' || (isEmpty && search.isComplete) || search.error)
    return html`<${TextResults} text=${text} since=${since} until=${until}/>`;

  const searchPayloads = () => setParams({in: 'payloads'}, {push: true});
  const erase = hasRole('manage') && html`<button class="mini danger" onClick=${onErase}>Erase …</button>`;
  return html`<${Warnings} all=${otherWarnings(search.warnings)}/>
    <${MissingReferences} warnings=${search.warnings} onSearch=${searchPayloads}/>
    <${Panel} title="Events with this reference" actions=${erase}>
      <${EventRows} rows=${search.rows} text=${text}/>
      <div class="progress">
        ${search.cursor && html`<button class="plain" onClick=${search.searchFurther}>Show more</button>`}
        <span class="soft">Other events may contain this text too.</span>
        <button class="plain" onClick=${searchPayloads}>Search all payloads</button></div></>`;
}

/** TextResults lists the events that contain the text, and says how far back it has searched. */
function TextResults({text, since, until}) {
  const search = useEventSearch('/api/events' + query({text, since, until, limit: 25}));
  return html`<${Panel} title="Events">
    <${Warnings} all=${search.warnings}/>
    ${search.error && html`<${ErrorNote} error=${search.error} retry=${search.searchFurther}/>`}
    <${EventRows} rows=${search.rows} text=${text}/>
    <${Progress} search=${search} isBounded=${!!(since || until)}/>
    ${search.isComplete && search.rows.length === 0 && html`<${StoredSince} at=${search.storedSince}/>`}</>`;
}

function EventRows({rows: found, text}) {
  const [rows] = useCurrentEvents(useMemo(() => bestFirst(found, text), [found, text]));
  const webhooks = useWebhooks(webhookIds(rows));
  const row = e => html`<li key=${idOf(e)}><${Link} class="result event" data-result
      href=${eventAddress(e.id, e.ordering_key)}>
    <b class="type wrap"><${Text}>${e.event}</></b><${Time} at=${e.accepted_at}/>
    <${Excerpt} e=${e} text=${text}/>
    <${Outcome} of=${outcomeOf(e, webhooks)}/></></li>`;
  return rows.length > 0 && html`<ul class="results">${rows.map(row)}</ul>`;
}

/**
 * conclusionOf returns what a search without results says, and what has been searched.
 * @param {{isComplete: boolean, warnings?: any[]}} search
 * @param {boolean} isBounded whether only a range of time was searched
 */
export function conclusionOf({isComplete, warnings}, isBounded) {
  if (!isComplete) return ['Nothing found so far', ''];
  if (warnings) return ['Nothing found so far', 'Searched the events that can be read now.'];
  if (isBounded) return ['Nothing found in this time', 'Searched the stored events of this time range.'];
  return ['No stored event contains this', 'Searched all stored events.'];
}

/** Progress says what has been searched. It never says that an event wasn't accepted. */
function Progress({search, isBounded}) {
  const {rows, isSearching, searchedSince, searchFurther, error} = search;
  const [nothing, searched] = conclusionOf(search, isBounded);
  const back = searchedSince && html`back to <${Time} exact at=${searchedSince}/>`;
  return html`<div class="progress" role="status">
    ${rows.length === 0 && !isSearching && !error && html`<b>${nothing}</b>`}
    <span class="soft">${isSearching ? html`Searching … ${back}` : searched || html`Searched ${back}`}</span>
    ${
      !isSearching &&
      !searched &&
      !error &&
      html`<button class="plain"
      onClick=${searchFurther}>Search further</button>`
    }
  </div>`;
}
