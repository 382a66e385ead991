// Tables of long lists: only rows near the visible part of the page are drawn, and the next page of the list loads when
// its end comes near. New rows of a live list wait while somebody reads.
import {html, useState, useEffect, useLayoutEffect, useRef, errorText} from '../kit.js';
import {ActionButton, Panel, LiveStatus, toast} from '../components/parts.js';
import {groupsOf} from './live-rows.js';

// useVisible reports whether an element is within margin pixels of the visible part of the page.
// height is the element's last height while it wasn't.
export function useVisible(margin, initially, estimatedHeight = 0) {
  const element = useRef(),
    [visible, setVisible] = useState(initially),
    height = useRef(estimatedHeight);
  useEffect(() => {
    const observer = new IntersectionObserver(
      entries => {
        const last = entries[entries.length - 1];
        if (!last.isIntersecting) height.current = last.boundingClientRect.height;
        setVisible(last.isIntersecting);
      },
      {root: document, rootMargin: margin + 'px 0px'}, // without a root, there is no margin in a frame
    );
    observer.observe(element.current);
    return () => observer.disconnect();
  }, []);
  return [element, visible, height];
}

// RowGroup is a tbody that becomes one empty row of the same height while it isn't visible. start is the index of its
// first row. Without an estimated height, it is drawn at first.
function RowGroup({rows, start, row, estimatedHeight}) {
  const [element, visible, height] = useVisible(1200, !estimatedHeight, estimatedHeight);
  const placeholder = () => html`<tr aria-hidden="true">
    <td class="blank" style=${{height: height.current + 'px'}}></td></tr>`;
  return html`<tbody ref=${element} data-start=${visible ? start : undefined}>
    ${visible ? rows.map(row) : placeholder()}</tbody>`;
}

// usePlace keeps which row is at the top of the window when the page is left, and returns there with Back.
function usePlace(element, source) {
  const place = useRef(source?.place).current;
  const rowsIn = () => element.current.querySelectorAll('tbody[data-start] > tr');
  const indexOf = tr => Number(tr.parentNode.dataset.start) + [...tr.parentNode.children].indexOf(tr);
  useLayoutEffect(() => {
    const tr = place && [...rowsIn()].find(r => indexOf(r) === place.index);
    if (tr) scrollBy(0, tr.getBoundingClientRect().top - place.top);
  }, []);
  useEffect(() => {
    if (!source) return;
    const save = () => {
      if (!element.current) return; // Back has drawn the next page already
      const tr = [...rowsIn()].find(r => r.getBoundingClientRect().bottom > 0);
      const isAtTop = element.current.getBoundingClientRect().top >= 0;
      source.place = tr &&
        !isAtTop && {index: indexOf(tr), top: tr.getBoundingClientRect().top, height: tr.offsetHeight};
    };
    addEventListener('navigated', save); // the page is drawn after this event
    addEventListener('popstate', save);
    return () => {
      removeEventListener('navigated', save);
      removeEventListener('popstate', save);
    };
  }, [source]);
  return place;
}

// useStillness holds new rows back while the pointer is in the table, a drawer is open or the table's top is out of
// sight.
function useStillness(element, setStill, isOpen) {
  const isInside = useRef(false);
  // The pointer may leave a table that has just been removed. Then there is no element.
  const update = () =>
    setStill?.(isOpen || isInside.current || element.current?.getBoundingClientRect().top < 0);
  useEffect(() => {
    update();
    addEventListener('scroll', update, {passive: true});
    return () => removeEventListener('scroll', update);
  }, [isOpen, setStill]);
  useEffect(() => () => setStill?.(false), []);
  const pointer = inside => () => {
    isInside.current = inside;
    update();
  };
  return {onPointerEnter: pointer(true), onPointerLeave: pointer(false)};
}

// useSteps opens the next row with the arrow keys while a row is open, and keeps the open row in sight.
function useSteps(element, rows, openId, onStep) {
  const lastOpen = useRef(openId);
  useEffect(() => {
    if (!openId || !onStep) return;
    const step = e => {
      const by = {ArrowDown: 1, ArrowUp: -1}[e.key];
      if (!by || e.altKey || e.ctrlKey || e.metaKey || e.shiftKey) return;
      if (e.target.closest('input, textarea, select, [role=tablist]')) return;
      const next = rows[rows.findIndex(row => row.id === openId) + by];
      e.preventDefault();
      if (next && rows.some(row => row.id === openId)) onStep(next);
    };
    addEventListener('keydown', step);
    return () => removeEventListener('keydown', step);
  }, [rows, openId, onStep]);
  useLayoutEffect(() => {
    const find = id => (id ? element.current.querySelector(`tr[data-row="${CSS.escape(id)}"]`) : null);
    find(openId)?.scrollIntoView({block: 'nearest'});
    // The drawer gives the focus back to the row that opened it, which may be another one.
    if (!openId) find(lastOpen.current)?.querySelector('a, button')?.focus({preventScroll: true});
    lastOpen.current = openId;
  }, [openId]);
}

// NewRows shows how many rows are held, and shows them on a click.
function NewRows({list, element}) {
  const show = () => {
    list.showHeld();
    if (element.current.getBoundingClientRect().top < 0) element.current.scrollIntoView();
  };
  return html`<div class="new-rows" role="status">${
    list.held > 0 &&
    html`<button type="button" class="main" onClick=${show}>
    ↑ ${list.held}${list.hasMoreHeld ? '+' : ''} new</button>`
  }</div>`;
}

/**
 * LiveControl says whether a live list is connected, and pauses it: new rows are then held until a click.
 * @param {{list: Record<string, any>}} props
 */
export const LiveControl = ({list}) => html`<span class="row live-control">
  <${LiveStatus} connected=${list.isConnected && !list.isPaused} otherwise=${list.isPaused ? 'Paused' : undefined}/>
  <button type="button" class="mini" aria-pressed=${list.isPaused} onClick=${() => list.setPaused(!list.isPaused)}>
    ${list.isPaused ? 'Resume list' : 'Pause list'}</button></span>`;

/**
 * Table draws a list of useList or useLiveList.
 * @param {object} props
 * @param {Record<string, any>} props.list
 * @param {any} props.heads columns as [title, width in px (one has none and gets the rest), class], or th elements for
 *   columns as wide as their content
 * @param {(row: any, props: object) => any} props.row draws a tr; props are its attributes
 * @param {string} [props.title]
 * @param {any} [props.actions] shown beside the title
 * @param {string} [props.openId] id of the row whose drawer is open
 * @param {(row: any) => void} [props.onStep] opens the drawer of another row, when ↑ or ↓ is pressed
 */
export function Table({title, actions, heads, list, row, openId = '', onStep}) {
  const element = useRef(),
    place = usePlace(element, list.source);
  const pointer = useStillness(element, list.setStill, !!openId);
  useSteps(element, list.rows, openId, onStep);
  const height = element.current?.querySelector('tr.go')?.offsetHeight || place?.height;
  const isFixed = Array.isArray(heads[0]);
  const head = ([text, width, name]) =>
    html`<th class=${name} style=${width && {width: width + 'px'}}>${text}</th>`;
  const draw = item => {
    const isOpen = !!openId && item.id === openId;
    return row(item, {
      'data-row': item.id,
      class: 'go' + (isOpen ? ' open' : ''),
      'aria-current': isOpen || undefined,
    });
  };
  const group = ([key, start, end], i) => {
    const isDrawn = place ? start <= place.index && place.index < end : i === 0;
    return html`<${RowGroup} key=${key} start=${start} rows=${list.rows.slice(start, end)} row=${draw}
      estimatedHeight=${isDrawn || !height ? 0 : height * (end - start)}/>`;
  };
  return html`<div class="live-table" ref=${element} ...${pointer}>
    <${NewRows} list=${list} element=${element}/>
    <${Panel} title=${title} actions=${actions} flush>
      <table class=${isFixed ? 'fixed' : ''} aria-busy=${!!list.isOld}>
        <thead><tr>${isFixed ? heads.map(head) : heads}</tr></thead>
        ${groupsOf(list.rows.length, list.top || 0).map(group)}</table>
      ${list.more && html`<${LoadMore} more=${list.more} isEmpty=${list.rows.length === 0}/>`}</></div>`;
}

// A filtered list can have empty pages. After this many in a row, only a click loads the next one.
const maxEmptyPages = 100;

function LoadMore({more, isEmpty}) {
  const [element, near] = useVisible(600, false),
    loading = useRef(), // the call of more that is running; each page has its own function
    emptyPages = useRef(0);
  const load = async () => {
    if (loading.current === more) return;
    loading.current = more;
    try {
      emptyPages.current = (await more()) ? 0 : emptyPages.current + 1;
    } catch (error) {
      emptyPages.current = maxEmptyPages;
      throw error;
    } finally {
      if (loading.current === more) loading.current = undefined;
    }
  };
  useEffect(() => {
    if (near && emptyPages.current < maxEmptyPages) load().catch(error => toast(errorText(error)));
  }, [near, more]);
  const click = () => {
    emptyPages.current = 0;
    return load();
  };
  return html`<div class="in row" ref=${element}><${ActionButton} action=${click}>Load more</>
    ${isEmpty && html`<span class="soft">Nothing found so far. The search is not finished.</span>`}</div>`;
}
