// The page that writes a script, which is a plugin in JavaScript: its code, and beside it a test that follows the code.
import {
  html,
  useState,
  useEffect,
  useRef,
  useApi,
  useParams,
  apiRequest,
  errorText,
  etagOf,
  hasRole,
  setTitle,
  Link,
  Text,
} from '../../kit.js';
import {
  ActionButton,
  Panel,
  Empty,
  Field,
  ErrorNote,
  Loaded,
  Select,
  SubmitButton,
  requireFields,
  toast,
} from '../../components/parts.js';
import {CodeEditor} from '../../components/code-editor.js';
import {useEditForm} from '../../components/edit-form.js';
import {examples as webhookExamples, inboundExamples} from '../../lib/examples.js';
import {basePath} from '../../frame/base-path.js';
import {PreviewButton, useFailureQuestion, usePush} from '../plugins/plugin-push.js';
import {loadSource, nameOf, takenNames, unusedName} from '../plugins/plugin-source.js';
import {AfterChange, RollBackButton} from '../plugins/roll-back.js';
import {useBench} from '../trial/bench.js';
import {TargetField, TargetNote, isInboundChoice} from '../trial/target.js';
import {completeFields} from './completion.js';
import {contextOf} from './context.js';
import {scriptError} from './script-error.js';

/**
 * TransformationPage edits the latest version of a plugin, or the version in its reference, such as slack@2. Without a
 * reference it starts a new plugin.
 * @param {{reference: string}} props
 */
export function TransformationPage({reference}) {
  const canEdit = hasRole('manage');
  const [{inbound}] = useParams();
  const script = useApi(canEdit && reference ? `/api/plugins/${reference}/module` : null);
  if (!canEdit) return html`<${NotAllowed}/>`;
  if (!reference)
    return html`<${Editor} reference="" openedSource=${examples[firstExample(inbound)].source}/>`;
  if (script.data instanceof Blob) return html`<${Compiled} reference=${reference}/>`;
  return html`<${Loaded} of=${script}>${source => html`
    <${Editor} reference=${reference} openedSource=${source.replaceAll('\r\n', '\n')}/>`}</>`;
}

const NotAllowed = () => html`<${Panel}><${Empty} title="Your key can only read">
  <p>Writing a script needs a key with the role Manage. Ask an admin for one.</p></></>`;

const Compiled = ({reference}) => html`<div class="page"><h1><${Text}>${reference}</></h1>
  <${Panel}><${Empty} title="This plugin is compiled">
    <p>It has no source here. To change it, build it again and upload the module.</p>
    <${Link} class="button" href=${'/webhooks/plugins/' + nameOf(reference)}>Open the plugin</></></></div>`;

// ConfigNote follows a save, because a version has no config.
const ConfigNote = ({title}) => html`<p class="note warn" role="status">
  The script is saved, but Config is only for the test.
  ${' '}To save it in <${Text}>${title ?? 'a webhook'}</>, attach the plugin there.</p>`;

const examples = [...webhookExamples, ...inboundExamples];
const fits = (example, inbound) => inboundExamples.includes(example) === Boolean(inbound);
const exampleOptions = inbound =>
  examples.flatMap((example, i) => (fits(example, inbound) ? [[String(i), example.title]] : []));
const firstExample = inbound => exampleOptions(inbound)[0][0];

const formOf = (name, source) => ({name, source});

// loadLatest returns the latest version of a plugin for useEditForm. A deleted or compiled plugin has no source.
async function loadLatest(name) {
  const {data: plugin} = await apiRequest('GET', '/api/plugins/' + name).catch(error => {
    if (error.status !== 404) throw error;
    return {};
  });

  return {values: formOf(name, plugin?.language ? await loadSource(plugin) : ''), etag: etagOf(plugin)};
}

// argumentsOf returns what a script gets in a test.
function argumentsOf({value, config}, isInbound) {
  const event = {id: 'evt_…', event: value?.event ?? '', created_at: '…', data: value?.data ?? {}};
  return [isInbound ? value : event, contextOf(config, isInbound)];
}

function useUnloadQuestion(isChanged) {
  useEffect(() => {
    if (!isChanged) return;

    const ask = e => e.preventDefault();
    addEventListener('beforeunload', ask);
    return () => removeEventListener('beforeunload', ask);
  }, [isChanged]);
}

function Editor({reference, openedSource}) {
  const [params] = useParams();
  const [exampleIndex, setExampleIndex] = useState(firstExample(params.inbound));
  const [name, setName] = useState(nameOf(reference)); // empty until the first version is saved
  const [draft, setDraft] = useState(reference || 'new ' + exampleIndex); // each version and kind has its own
  const [savedSource, setSavedSource] = useState(openedSource);
  const [change, setChange] = useState(); // the last save or rollback
  const [selected, setSelected] = useState();
  const attachesToo = useRef(false);

  const example = examples[exampleIndex];
  const versions = useApi(name ? `/api/plugins/${name}/versions` : null, {allPages: true});
  const plugins = useApi(name ? null : '/api/plugins', {allPages: true});
  const bench = useBench(name, versions, reference ? undefined : example);
  const {target} = bench;
  const suggestedName = target.title ? unusedName(target.title, new Set(plugins.data?.map(p => p.name))) : '';
  const [push, question] = usePush();
  const [ask, testQuestion] = useFailureQuestion();

  // The page stays as it is, with the result of the test and the history of the editor.
  const showSaved = (saved, source) => {
    setChange(saved);
    setSavedSource(source);
    setName(saved.data.name);
    setDraft(saved.data.name);
    history.replaceState(
      history.state,
      '',
      basePath + '/webhooks/editor/' + saved.data.name + location.search,
    );
    versions.reload();
  };
  const upload = async ({name: newName, source}, options) => {
    if (!name && (await takenNames()).has(newName))
      throw {field: 'name', message: 'A plugin with this name exists. Choose another name.'};
    const saved = await push(newName, new Blob([source], {type: 'text/javascript'}), options);

    // The node tries an unused script on any sample, without a config. Attach has the check that counts.
    const isUnused = saved.data.used_by.length + saved.data.used_by_inbound.length === 0;
    const applies = ({code}) => !(isUnused && target.title && code === 'plugin_trial_failed');
    showSaved({...saved, warnings: saved.warnings?.filter(applies)}, source);
    toast(`Saved as ${newName}@${saved.data.version}`);
  };
  const attach = async saved => (await bench.attach(saved)) && toast('Attached to ' + target.title);
  const save = async (entered, _, options) => {
    const values = {...entered, name: entered.name.trim() || suggestedName};
    requireFields(values, {name: 'Enter a name.', source: 'Write a script.'});

    // For a webhook, the preview finds the same failure. An inbound endpoint has none.
    const failure = target.isInbound && target.uses.some(use => use.name === name) && bench.state.failure;
    if (failure && !(await ask(failure, 'Save anyway'))) throw {message: 'No version was created.'};

    try {
      await upload(values, options);
    } catch (error) {
      const isAboutScript = error.field === 'module' || error.code === 'trial_failed';
      throw isAboutScript ? {field: 'source', message: error.message} : error;
    }

    // The script is saved, so the form must not fail.
    if (attachesToo.current)
      await attach(values.name).catch(error => toast(errorText(error), {isError: true}));
  };

  // An older version differs from the latest one without a conflict, as long as no other is saved meanwhile.
  const etag = etagOf(useApi(draft.includes('@') ? '/api/plugins/' + name : null).data);
  const load = name ? () => loadLatest(name) : undefined;
  const form = useEditForm({values: formOf(name, savedSource), etag, load}, save, {draft: 'script ' + draft});
  const {source} = form.values;
  const title = name ? 'Edit ' + draft : 'Create Script';
  useEffect(() => setTitle(title), [title]);
  useUnloadQuestion(form.isChanged);

  const startFrom = i => {
    setExampleIndex(i);
    form.change({source: examples[i].source});
  };
  const discard = () => {
    form.reset();
    if (name) return;

    target.reset();
    setExampleIndex(firstExample(params.inbound));
  };
  const changeTarget = choice => {
    const inbound = isInboundChoice(choice);
    target.choose(choice);
    if (fits(example, inbound)) return;

    const isUntouched = !name && source === example.source;
    if (isUntouched) startFrom(firstExample(inbound));
    else setExampleIndex(firstExample(inbound));
  };

  const saveButton = (attaches, isMain, label) => html`<${SubmitButton} form=${form} formId="transformation"
    class=${isMain ? 'main' : ''} onClick=${() => (attachesToo.current = attaches)}>${label}</>`;
  const isLatest = draft === name || draft === `${name}@${versions.data?.[0].version}`;
  const isSaved = isLatest && source === savedSource;
  const isAttachMain = bench.canAttach && target.uses.length === 0; // it must not invite to unpin a version
  const destination = html`<span class="cut"><${Text}>${target.title}</></span>`;
  const attachButton = () =>
    isSaved && !form.isBusy
      ? html`<${ActionButton} class=${isAttachMain ? 'main' : ''} action=${() => attach(name)}>
          Attach to ${destination}</>`
      : saveButton(true, isAttachMain, html`Save and attach to ${destination}`);

  const saveError = form.errorOf('source')?.message;
  const error = scriptError(bench.state.failure, source) ?? scriptError(saveError, source);
  const toError = () => html`<div><button type="button" class="mini danger"
    onClick=${() => setSelected({...error})}>Go to line ${error.line}</button></div>`;

  const manual = target.isInbound ? '/docs/inbound-plugins' : '/docs/scripts#javascript';
  const pluginLink = name && html` <${Link} href=${'/webhooks/plugins/' + name}><${Text}>${name}</></> /`;
  return html`<div class="page workbench">
    <div class="head">
      <div class="grow"><p class="crumbs"><${Link} href="/webhooks/plugins">Plugins</> /${pluginLink}</p>
        <h1>${title}</h1></div>
      <div class="row">
        ${
          form.isChanged
            ? html`<button type="button" onClick=${discard}>Discard changes</button>`
            : draft === name && html`<${RollBackButton} versions=${versions.data} onDone=${showSaved}/>`
        }
        ${name && !target.isInbound && html`<${PreviewButton} name=${name} source=${source}/>`}
        ${saveButton(false, !isAttachMain, 'Save')}${bench.canAttach && attachButton()}</div>
    </div>
    ${change && html`<${AfterChange} change=${change}/>`}
    ${change && !change.firstBad && !form.isBusy && bench.hasOwnConfig && html`<${ConfigNote} title=${target.title}/>`}
    ${form.error && html`<${ErrorNote} error=${form.error}/>`}
    <div class="bench">
      <form id="transformation" class="writing" novalidate onSubmit=${form.onSubmit}>
        <div class="options">
          <${TargetField} target=${target} onChange=${changeTarget}/>
          ${
            !name &&
            html`<${Field} label="Start from">
              <${Select} options=${exampleOptions(target.isInbound)} value=${exampleIndex} onChange=${startFrom}/></>
            <${Field} label="Name" error=${form.errorOf('name')}>
              <input placeholder=${suggestedName} ...${form.input('name')}/></>`
          }
          <${TargetNote} target=${target} name=${name} config=${bench.config}/></div>
        <div class="panel pane"><${CodeEditor} label="Script" value=${source} error=${error} selected=${selected}
          onInput=${text => form.change({source: text})}
          complete=${context => completeFields(context, argumentsOf(bench.state, target.isInbound))}/></div>
        ${saveError && html`<p class="fault" role="alert"><${Text}>${saveError}</></p>`}
        <p class="soft small">Type a dot for fields. Tab indents; press Esc first to leave the editor.
          ${' '}<a href=${basePath + manual}>What scripts can use</a></p>
      </form>
      <div class="panes">${bench.drawTrial({source}, error && toError())}</div>
    </div>
    ${question}${testQuestion}${bench.dialogs}${form.conflictDialog}
  </div>`;
}
