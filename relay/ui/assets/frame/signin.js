// The form that starts a session with an API key.
import {html, apiRequest} from '../kit.js';
import {Field, ErrorNote, SubmitButton, useForm, requireFields, logo} from '../components/parts.js';

const unknownKey =
  'This key isn’t valid. Check for typos, or ask an admin whether it expired or was revoked.';

export function SignIn({onSignIn}) {
  const signIn = async ({key}) => {
    requireFields({key}, {key: 'Enter your API key.'});
    try {
      await apiRequest('POST', '/webhooks/session', {key});
    } catch (error) {
      throw error.code === 'unauthorized' ? {field: 'key', message: unknownKey} : error;
    }
    await onSignIn();
  };
  const form = useForm({key: ''}, signIn);
  const hint = html`Ask an admin for a key, or run <code>edgerelay keys create</code>.`;
  return html`<div class="sign"><form class="panel" novalidate onSubmit=${form.onSubmit}>
    <div class="brand">${logo}<span>edgerelay</span></div>
    <h1>Sign in</h1>
    <${Field} label="API key" error=${form.errorOf('key')} hint=${hint}>
      <input type="password" placeholder="erk_…" ...${form.input('key')} autocomplete="current-password"/></>
    ${form.error && html`<${ErrorNote} error=${form.error}/>`}
    <${SubmitButton} form=${form}>Sign in</>
  </form></div>`;
}
