// The form that starts a session, at the company's OpenID provider or with an API key.
import {html, apiRequest, query, useApi, useEffect} from '../kit.js';
import {Field, ErrorNote, SubmitButton, useForm, requireFields, logo} from '../components/parts.js';
import {currentPath} from './base-path.js';

const unknownKey =
  'This key isn’t valid. Check for typos, or ask an admin whether it expired or was revoked.';

const refusals = {
  no_role: 'Your account has no access. Ask an admin to add you to a group that has a role in edgerelay.',
  denied: 'The sign-in was cancelled, or your provider refused it.',
  expired: 'The sign-in took too long, or began in another browser. Try again.',
  unavailable: 'Single sign-on is unavailable. Try again later, or use an API key.',
  failed: 'The sign-in failed. An admin finds the reason in the audit log.',
};

// The node names the kind of a refusal in the fragment. It is shown until a session starts.
let refusal = Object.keys(refusals).find(kind => location.hash === '#sign-in=' + kind);
if (refusal) history.replaceState(history.state, '', location.pathname + location.search);
addEventListener('sessionstart', () => (refusal = undefined));

// SingleSignOn links to the provider. Above a page it opens another tab, so that nothing entered is lost.
function SingleSignOn({url, coversPage, onSignIn}) {
  useEffect(() => {
    const resume = () => apiRequest('GET', '/webhooks/session').then(onSignIn, () => {});
    if (coversPage) addEventListener('focus', resume);
    return () => removeEventListener('focus', resume);
  }, []);

  const page = currentPath() + location.search + location.hash;
  return html`${refusal && html`<p class="note bad" role="alert">${refusals[refusal]}</p>`}
    <a class="button main" href=${url + query({page})} target=${coversPage ? '_blank' : undefined}>
      Continue with single sign-on</a>
    ${coversPage && html`<p class="soft">It opens a new tab. This tab keeps what you entered.</p>`}
    ${refusal === 'no_role' && html`<a href=${url + query({page, prompt: 'login'})}>Use another account</a>`}`;
}

function KeyForm({onSignIn}) {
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
  return html`<form novalidate onSubmit=${form.onSubmit}>
    <${Field} label="API key" error=${form.errorOf('key')} hint=${hint}>
      <input type="password" placeholder="erk_…" ...${form.input('key')} autocomplete="current-password"/></>
    ${form.error && html`<${ErrorNote} error=${form.error}/>`}
    <${SubmitButton} form=${form}>Sign in</>
  </form>`;
}

export function SignIn({onSignIn, coversPage}) {
  const {data, error} = useApi('/webhooks/session/methods');
  if (!data && !error) return html`<p class="boot" role="status">Loading …</p>`;

  const keyForm = html`<${KeyForm} onSignIn=${onSignIn}/>`;
  return html`<div class="sign"><div class="panel">
    <div class="brand">${logo}<span>edgerelay</span></div>
    <h1>Sign in</h1>
    ${
      data?.oidc
        ? html`<${SingleSignOn} url=${data.oidc_url} coversPage=${coversPage} onSignIn=${onSignIn}/>
          <details><summary class="soft">Use an API key</summary>${keyForm}</details>`
        : keyForm
    }
  </div></div>`;
}
