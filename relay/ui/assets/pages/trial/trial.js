// @ts-check
// The two panels of a plugin's test: an input that can be edited, and the result, which follows each change. Nothing is
// sent or stored.
import {
  html,
  useEffect,
  useMemo,
  useParams,
  useRetry,
  useState,
  bytes,
  count,
  duration,
  Text,
} from '../../kit.js';
import {Choices, Select} from '../../components/parts.js';
import {CodeEditor} from '../../components/code-editor.js';
import {Logs, indented} from '../../components/code.js';
import {EventFinder} from './event-finder.js';
import {parseConfig, parseInput} from './json-text.js';
import {useLiveRun} from './live-run.js';

/**
 * @typedef {object} Input
 * @property {object} value the JSON that the user edits
 * @property {object} [exact] the fields of the test that select it on the node, for as long as it is not edited
 * @property {any} [event] the past event
 *
 * @typedef {{key: string, label: string, load: () => Promise<Input>}} Source a sample or a past event
 * @typedef {{id: string, ordering_key?: string | null}} EventRef
 *
 * @typedef {object} TrialKind what differs between deliveries and inbound requests
 * @property {Source[]} samples
 * @property {Source} [firstSample] undefined until it is known
 * @property {(event: EventRef) => Promise<Input>} loadEvent
 * @property {{filter?: object, preferred?: string[]}} search for EventFinder
 * @property {(value: object) => object} fieldsOf returns the fields of the test for an edited input
 * @property {(fields: object) => import('./live-run.js').TestRequest | undefined} requestOf
 * @property {(result: any) => string | undefined} failureOf
 * @property {(props: {result: any}) => any} Verdict
 * @property {[id: string, title: string, View: (props: {result: any}) => any][]} views of a result
 *
 * @typedef {{value?: object, config?: object, fields?: object, event?: any, failure?: string}} TrialState
 */

// useInput loads the chosen source, and keeps the user's changes to it.
function useInput(/** @type {TrialKind} */ kind) {
  const [{event_id: id, ordering_key}] = useParams();
  const sourceOf = (/** @type {EventRef} */ e) => ({
    key: JSON.stringify([e.id, e.ordering_key]),
    label: 'Event ' + e.id,
    load: () => kind.loadEvent(e),
  });

  const [chosen, setChosen] = useState(id && sourceOf({id, ordering_key}));
  const [loaded, setLoaded] = useState({});
  const [edited, setEdited] = useState();
  const [loads, setLoads] = useState(0);
  const source = chosen || kind.firstSample;

  useEffect(() => {
    let isCurrent = true;
    source?.load().then(
      input => isCurrent && setLoaded({...input, key: source.key, text: indented(input.value)}),
      error => isCurrent && setLoaded({error, key: source.key, text: ''}),
    );
    return () => {
      isCurrent = false;
    };
  }, [source?.key, loads]);
  useRetry(loaded.error, () => setLoads(loads + 1));

  const choose = next => {
    setChosen(next);
    setEdited();
  };
  const edit = text => {
    setChosen(source); // another webhook no longer brings its own sample
    setEdited(text === loaded.text ? undefined : text);
  };

  const isLoading = !source || loaded.key !== source.key;
  return {source, loaded, isLoading, edited, choose, chooseEvent: e => choose(sourceOf(e)), edit};
}

// readTexts returns the state of a test without its result, or what is wrong with the input or the config.
function readTexts(kind, {loaded, edited, isLoading}, configText) {
  if (isLoading) return {};
  if (loaded.error && edited === undefined) return {error: loaded.error};

  try {
    const value = edited === undefined ? loaded.value : parseInput(edited);
    const fields = (edited === undefined && loaded.exact) || kind.fieldsOf(value);
    return {value, fields, config: parseConfig(configText)};
  } catch (error) {
    return {error};
  }
}

/**
 * Trial draws both panels. The children stand below the message of a failure.
 * @param {{kind: TrialKind, config: string, onConfig?: (text: string) => void, onChange?: (state: TrialState) => void,
 *   children?: any}} props without onConfig, the page has its own field for the config
 */
export function Trial({kind, config, onConfig, onChange, children}) {
  const input = useInput(kind);
  const read = useMemo(
    () => readTexts(kind, input, config),
    [input.loaded, input.edited, input.isLoading, config],
  );
  const run = useLiveRun(read.fields && kind.requestOf({...read.fields, config: read.config ?? null}));

  const failure = run.isOld ? undefined : (run.error?.message ?? kind.failureOf(run.result));
  useEffect(() => onChange?.({...read, event: input.loaded.event, failure}), [read, failure]);

  return html`<${InputPanel} kind=${kind} input=${input} config=${config} onConfig=${onConfig}/>
    <${ResultPanel} kind=${kind} run=${run} inputError=${read.error}>${children}</>`;
}

function InputPanel({kind, input, config, onConfig}) {
  const [tab, setTab] = useState('input');
  const {source, loaded, edited} = input;

  const isSample = kind.samples.some(sample => sample.key === source?.key);
  const sources = source && !isSample ? [source, ...kind.samples] : kind.samples;
  const tabs = [
    ['input', 'Input'],
    ['config', config.trim() ? 'Config (set)' : 'Config'],
  ];
  const reset = html`<button type="button" class="mini plain" onClick=${() => input.choose(source)}>
    Undo edits</button>`;

  // Both editors stay, and so do their histories.
  return html`<section class="panel pane" aria-label="Test input">
    <header><h2>Test</h2>${tab === 'input' && edited !== undefined && reset}
      ${onConfig && html`<${Choices} label="Part of the test" options=${tabs} value=${tab} onChange=${setTab}/>`}
    </header>
    <div class="pane" hidden=${tab !== 'input'}>
      <div class="choosers"><${EventFinder} ...${kind.search} onChoose=${input.chooseEvent}/>
        <${Select} aria-label="Sample" value=${source?.key} options=${sources.map(one => [one.key, one.label])}
          onChange=${key => input.choose(sources.find(one => one.key === key))}/></div>
      <${CodeEditor} key=${loaded.key} label="Input" isJSON value=${edited ?? loaded.text ?? ''}
        onInput=${input.edit}/></div>
    ${
      onConfig &&
      html`<div class="pane" hidden=${tab !== 'config'}>
      <p class="choosers soft small">
        JSON for this test, which a script reads as ctx.config. Only Attach saves it.</p>
      <${CodeEditor} label="Config" isJSON value=${config} onInput=${onConfig}/></div>`
    }
  </section>`;
}

function ResultPanel({kind, run: {result, error: runError, isOld}, inputError, children}) {
  const [chosen, choose] = useState(kind.views[0][0]);
  const [, , View] = kind.views.find(([id]) => id === chosen);

  // While the next result is on its way, the old one is grey. Removing it would make the page jump with each key.
  const error = inputError ?? runError;
  const failure = !error && result && kind.failureOf(result);
  const isRunning = isOld && !inputError;
  const status = () => {
    if (error) return html`<p class="note bad wrap"><${Text}>${error.message}</></p>`;
    if (!result)
      return html`<p class="soft">Running … The first run of a script can take several seconds.</p>`;

    return html`<div class="row"><${kind.Verdict} result=${result}/><${Usage} ...${result}/></div>
      ${failure && html`<p class="note bad wrap"><${Text}>${failure}</></p>`}`;
  };
  const log = () => html`<div class="logs" role="group" aria-label="Log"><${Logs} all=${result.logs}/></div>`;
  const details = () => html`<div class=${'stack tight' + (error || isOld ? ' outdated' : '')}>
    ${result.logs.length > 0 && log()}<${View} result=${result}/></div>`;

  return html`<section class="panel pane" aria-label="Result" aria-busy=${isRunning}>
    <header><h2>Result</h2><span class="soft small">${isRunning ? 'Running …' : 'Nothing is sent.'}</span>
      <${Choices} label="View" options=${kind.views} value=${chosen} onChange=${choose}/></header>
    <div class="output" tabindex="0" role="group" aria-label="Output">
      <div class=${'stack tight' + (isRunning ? ' outdated' : '')} role="status">${status()}</div>
      ${children}${result && details()}</div>
  </section>`;
}

const Usage = ({duration_us, fuel, memory_bytes}) => html`<span class="soft small">
  ${`${duration(duration_us / 1000)} · ${count(fuel)} fuel · ${bytes(memory_bytes)}`}</span>`;
