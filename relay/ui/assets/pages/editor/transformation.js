// The page that writes a script, which is a plugin in JavaScript: its code, a test, and the webhooks that use it.
import {
  html,
  useState,
  useEffect,
  useRef,
  useApi,
  useParams,
  useWebhooks,
  apiRequest,
  etagOf,
  fetchAll,
  hasRole,
  setTitle,
  Link,
  Text,
} from '../../kit.js';
import {
  Panel,
  Empty,
  Field,
  ErrorNote,
  Loaded,
  Warnings,
  Select,
  SubmitButton,
  requireFields,
  toast,
} from '../../components/parts.js';
import {useEditForm} from '../../components/edit-form.js';
import {TestPanel, configText} from '../plugins/plugin-test.js';
import {PreviewButton, usePush} from '../plugins/plugin-push.js';
import {knownConfig} from '../plugins/plugin-usage.js';
import {InboundTrial, TargetField, useTarget} from '../inbound/plugin-trial.js';
import {ScriptEditor} from './script-editor.js';
import {scriptError} from './script-error.js';
import {TransformationUsers} from './transformation-users.js';
import {examples as webhookExamples, inboundExamples} from '../../lib/examples.js';
import {basePath} from '../../frame/base-path.js';
import {CorrectionOffer} from '../resend/resend-offers.js';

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
  return html`<${Loaded} of=${script}>${source => html`
    <${Editor} reference=${reference} openedSource=${source.replaceAll('\r\n', '\n')}/>`}</>`;
}

const NotAllowed = () => html`<${Panel}><${Empty} title="Your key can only read">
  <p>Writing a script needs a key with the role Manage. Ask an admin for one.</p></></>`;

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

  const script =
    plugin?.language && (await apiRequest('GET', `/api/plugins/${name}@${plugin.version}/module`));
  return {values: formOf(name, script ? script.data.replaceAll('\r\n', '\n') : ''), etag: etagOf(plugin)};
}

function Editor({reference, openedSource}) {
  const [params] = useParams();
  const [exampleIndex, setExampleIndex] = useState(firstExample(params.inbound));
  const [name, setName] = useState(reference.split('@')[0]), // empty until the first version is saved
    [draft, setDraft] = useState(reference || 'new ' + exampleIndex), // each version and kind has its own
    [savedSource, setSavedSource] = useState(openedSource),
    [config, setConfig] = useState(); // undefined until one is entered
  const [error, setError] = useState(),
    [selected, setSelected] = useState(),
    [warnings, setWarnings] = useState([]);
  const [affected, setAffected] = useState([]); // the webhooks that the last save has changed
  const target = useTarget(name);
  const runButton = useRef();
  const [push, question] = usePush();
  const versions = useApi(name ? `/api/plugins/${name}/versions` : null, {allPages: true});
  const userIds = [...new Set(versions.data?.flatMap(v => v.used_by))];
  const found = useWebhooks(userIds);
  const users = userIds.map(id => found[id]).filter(Boolean);
  const known = knownConfig(name, users);

  const webhook_id = (users.find(w => w.name === known?.webhook) || users[0])?.id; // for the URL and the headers
  const test = input =>
    apiRequest('POST', '/api/plugins/test', {
      source: form.values.source,
      language: 'javascript',
      webhook_id,
      ...input,
    });
  const save = async (values, _, options) => {
    requireFields(values, {name: 'Enter a name.', source: 'Write a script.'});
    try {
      await upload(values, options);
    } catch (error) {
      const isAboutScript = error.field === 'module' || error.code === 'trial_failed';
      throw isAboutScript ? {field: 'source', message: error.message} : error;
    }
  };
  const upload = async (values, options) => {
    const newName = values.name.trim();
    if (!name && (await fetchAll('/api/plugins')).some(p => p.name === newName))
      throw {field: 'name', message: 'A plugin with this name exists. Choose another name.'};
    const saved = await push(newName, new Blob([values.source], {type: 'text/javascript'}), options);

    // The node may try an unattached script on an event. Attach tries it on the request and config of the test.
    const wasTriedOnEvent = target.inbound && users.length === 0 && !saved.data.used_by_inbound?.length;
    const applies = ({code}) => !wasTriedOnEvent || code !== 'plugin_trial_failed';
    setWarnings(saved.warnings?.filter(applies));
    setAffected(users.filter(w => w.plugins.some(p => p.name === newName)));
    setSavedSource(values.source);
    setName(newName);
    setDraft(newName);
    // The page stays as it is, with the result of the test and the history of the editor.
    history.replaceState(history.state, '', basePath + '/webhooks/editor/' + newName + location.search);
    toast(`Saved as ${newName}@${saved.data.version}`);
    versions.reload();
  };
  // An older version differs from the latest one without a conflict, as long as no other is saved meanwhile.
  const etag = etagOf(useApi(draft.includes('@') ? '/api/plugins/' + name : null).data);
  const load = name ? () => loadLatest(name) : undefined;
  const form = useEditForm({values: formOf(name, savedSource), etag, load}, save, {draft: 'script ' + draft});
  const {values, change, input, errorOf} = form;
  const title = name ? 'Edit ' + name : 'Create Script';
  useEffect(() => {
    setTitle(title);
  }, [title]);
  useEffect(() => {
    if (!form.isChanged) return;
    const ask = e => e.preventDefault();
    addEventListener('beforeunload', ask);
    return () => removeEventListener('beforeunload', ask);
  }, [form.isChanged]);

  const onInput = source => {
    setError();
    change({source});
  };
  const startFrom = i => {
    setExampleIndex(i);
    onInput(examples[i].source);
  };
  const discard = () => {
    form.reset();
    if (name) return;

    target.choose(params.inbound);
    setExampleIndex(firstExample(params.inbound));
  };
  const sourceError = errorOf('source');
  const shownError = error || scriptError(sourceError, values.source);

  const example = examples[exampleIndex];
  const changeTarget = inbound => {
    target.choose(inbound);
    if (fits(example, inbound)) return;

    const isUntouched = !name && values.source === example.source;
    if (isUntouched) startFrom(firstExample(inbound));
    else setExampleIndex(firstExample(inbound));
  };
  const onError = message => setError(scriptError(message, values.source));
  const isSaved = values.source === savedSource;
  const withRequests = () => html`<${InboundTrial} key=${target.inbound.id + exampleIndex} target=${target}
    name=${name} code=${{source: values.source}} isSaved=${isSaved}
    sample=${'request' in example ? example.request : null} onError=${onError} button=${runButton}/>`;
  const withDeliveries =
    () => html`<${TestPanel} send=${test} known=${known} config=${config} onConfig=${setConfig}
      button=${runButton} webhooks=${users} onError=${onError}/>
    ${
      name &&
      html`<${TransformationUsers} name=${name} webhooks=${users} config=${configText(config, known)}
        latest=${versions.data?.[0]?.version} isSaved=${isSaved} onAttach=${versions.reload}/>`
    }`;

  const manual = target.inbound ? '/docs/inbound-plugins' : '/docs/scripts#javascript';
  const pluginLink = name && html` <${Link} href=${'/webhooks/plugins/' + name}><${Text}>${name}</></> /`;
  return html`<div class="page">
    <div class="head">
      <div class="grow"><p class="crumbs"><${Link} href="/webhooks/plugins">Plugins</> /${pluginLink}</p>
        <h1>${title}</h1></div>
      ${form.isChanged && html`<button type="button" onClick=${discard}>Discard changes</button>`}
      ${name && !target.inbound && html`<${PreviewButton} name=${name} source=${values.source}/>`}
      <${SubmitButton} form=${form} formId="transformation">Save</>
    </div>
    <${Warnings} all=${warnings?.filter(w => w.code !== 'older_plugins' || affected.length === 0)}/>
    <${CorrectionOffer} webhooks=${affected}/>
    ${form.error && html`<${ErrorNote} error=${form.error}/>`}
    <div class="writing">
      <form id="transformation" class="stack" novalidate onSubmit=${form.onSubmit}>
        ${
          !name &&
          html`<div class="two">
          <${Field} label="Name" error=${errorOf('name')}><input placeholder="slack" ...${input('name')}/></>
          <${Field} label="Start from"><${Select} options=${exampleOptions(target.inbound)} value=${exampleIndex}
            onChange=${startFrom}/></></div>`
        }
        <div class="field"><${ScriptEditor} label="Script" value=${values.source} onInput=${onInput}
            onRun=${() => runButton.current.click()} error=${shownError} selected=${selected}/>
          ${sourceError && html`<span class="fault" role="alert"><${Text}>${sourceError}</></span>`}
          <div class="row">
            ${
              shownError &&
              html`<button type="button" class="mini danger" onClick=${() => setSelected({...shownError})}>
              Error in line ${shownError.line}</button>`
            }
            <span class="hint">Ctrl+Enter runs the script. Tab indents; press Esc first to leave the editor.
              ${' '}<a href=${basePath + manual}>What scripts can use</a></span>
          </div></div>
      </form>
      <div class="stack">
        <${TargetField} target=${target} onChange=${changeTarget}/>
        ${target.inbound ? withRequests() : withDeliveries()}
      </div>
    </div>
    ${question}${form.conflictDialog}
  </div>`;
}
