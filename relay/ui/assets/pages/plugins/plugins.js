// The list of plugins, and the upload of a plugin.
import {
  html,
  useState,
  useList,
  useInterval,
  errorText,
  Link,
  Text,
  Time,
  navigate,
  bytes,
  count,
  hasRole,
} from '../../kit.js';
import {
  Panel,
  Empty,
  Loaded,
  Modal,
  Field,
  ErrorNote,
  SubmitButton,
  useForm,
  requireFields,
  toast,
} from '../../components/parts.js';
import {Table} from '../../lists/table.js';
import {usePush} from './plugin-push.js';
import {PluginStatus} from './plugin-status.js';
import {usageOf} from './plugin-usage.js';

const heads = html`<th>Plugin</th><th>Status</th><th class="num hide">Version</th><th class="num hide">Used by</th>
  <th class="num">Calls</th><th class="num">Errors</th><th class="num hide">Size</th><th class="hide">Uploaded</th>`;

function Row({p}) {
  const href = '/webhooks/plugins/' + p.name;
  const usage = usageOf(p);
  const older = usage.versions.filter(version => version !== p.version).map(version => '@' + version);
  return html`<tr class="go" onClick=${() => navigate(href)}>
    <td><${Link} class="name" href=${href} onClick=${e => e.stopPropagation()}><${Text}>${p.name}</></></td>
    <td><${PluginStatus} p=${p}/>
      ${older.length > 0 && html` <span class="soft small">${older.join(', ')} in use</span>`}</td>
    <td class="num hide">${p.version}</td>
    <td class="num hide">${count(usage.users)}</td>
    <td class="num">${count(usage.calls)}</td>
    <td class="num">${count(usage.errors)}</td>
    <td class="num hide">${bytes(p.size)}</td>
    <td class="hide"><${Time} at=${p.created_at}/></td></tr>`;
}

export function Plugins() {
  const list = useList('/api/plugins'),
    [uploading, setUploading] = useState(false);
  useInterval(15000, list.reload);
  const table = () =>
    html`<${Table} list=${list} row=${p => html`<${Row} key=${p.name} p=${p}/>`} heads=${heads}/>`;
  return html`<div class="page">
    <div class="head">
      <div class="grow"><h1>Plugins</h1>
        <p class="sub">Code that changes or skips events as they arrive or before they are sent</p></div>
      ${
        hasRole('manage') &&
        html`<button onClick=${() => setUploading(true)}>Upload plugin</button>
        <${Link} class="button main" href="/webhooks/editor">Create Script</>`
      }
    </div>
    <${Loaded} of=${list}>${() => (list.rows.length > 0 ? table() : html`<${FirstPlugin}/>`)}</>
    ${uploading && html`<${Upload} onClose=${() => setUploading(false)}/>`}
  </div>`;
}

const FirstPlugin = () => html`<${Panel}><${Empty} title="No plugins yet">
  <p>A plugin can change the payload, add headers, or skip the event. Write one in JavaScript here, or upload a
    WebAssembly module.</p></></>`;

/** typeOf returns the media type of a plugin's file, by the same endings as the CLI. @param {File} file */
function typeOf({name}) {
  if (/\.[cm]?js$/i.test(name)) return 'text/javascript';
  return /\.[cm]?ts$/i.test(name) ? 'text/typescript' : 'application/wasm';
}

function Upload({onClose}) {
  const [push, question] = usePush();
  const upload = async ({name, file}) => {
    requireFields({name, file}, {name: 'Enter a name.', file: 'Choose a .wasm, .js or .ts file.'});
    const {data, warnings} = await push(name.trim(), new Blob([file], {type: typeOf(file)}));
    toast(warnings?.[0] ? errorText(warnings[0]) : `${data.name}@${data.version} uploaded`);
    navigate('/webhooks/plugins/' + data.name);
  };
  const form = useForm({name: '', file: undefined}, upload);
  const {change, input, errorOf} = form;
  return html`<${Modal} title="Upload a plugin" onClose=${onClose}>
    <form class="stack" novalidate onSubmit=${form.onSubmit}>
      <${Field} label="Name" error=${errorOf('name')} hint="Using an existing name uploads a new version.">
        <input placeholder="redact" ...${input('name')}/></>
      <${Field} label="File (.wasm, .js or .ts)" error=${errorOf('file') ?? errorOf('module')}
        hint="TypeScript is stored as JavaScript, so keep your source. For imports, use edgerelay plugins push.">
        <input type="file" accept=".wasm,.js,.mjs,.ts,.mts"
          onChange=${e => change({file: e.target.files[0]})}/></>
      ${form.error && html`<${ErrorNote} error=${form.error}/>`}
      <div class="row"><${SubmitButton} form=${form}>Upload</></div></form>
    ${question}</>`;
}
