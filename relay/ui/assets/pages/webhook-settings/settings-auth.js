// The section of a webhook's settings that says how its requests authenticate themselves, and how the
// values of its inputs become those of the API.
import {html} from '../../kit.js';
import {Panel, Field, Select} from '../../components/parts.js';

const types = [
  ['', 'None'],
  ['basic', 'User name and password (Basic)'],
  ['oauth2', 'Access token (OAuth 2.0 client credentials)'],
];
const places = [
  ['header', 'In the Authorization header'],
  ['body', 'In the body'],
];

/**
 * authForm returns the values of the inputs. The API returns *** in place of a stored secret, and keeps
 * the secret if that is sent back.
 */
export const authForm = auth => ({
  type: auth?.type || '',
  username: auth?.username || '',
  password: auth?.password || '',
  token_url: auth?.token_url || '',
  client_id: auth?.client_id || '',
  client_secret: auth?.client_secret || '',
  scopes: (auth?.scopes || []).join(' '),
  parameters: Object.entries(auth?.parameters || {})
    .map(([name, value]) => name + '=' + value)
    .join('\n'),
  credentials_in: auth?.credentials_in || 'header',
});

function parseParameters(text) {
  const lines = text.split('\n').filter(line => line.trim());
  return Object.fromEntries(
    lines.map(line => {
      const equals = line.indexOf('=');
      if (equals < 1) throw {field: 'auth.parameters', message: 'Each line must have the form name=value.'};
      return [line.slice(0, equals).trim(), line.slice(equals + 1).trim()];
    }),
  );
}

/** parseAuth returns the values of the inputs as the API expects them. */
export function parseAuth({type, username, password, scopes, parameters, ...rest}) {
  if (!type) return null;
  if (type === 'basic') return {type, username, password};
  const list = scopes.split(/\s+/).filter(Boolean);
  return {type, ...rest, scopes: list, parameters: parseParameters(parameters)};
}

export function Authentication({form}) {
  const {auth} = form.values;
  const change = part => form.change({auth: {...auth, ...part}});
  /** @type {(name: string, label: string, options?: Record<string, string>) => any} */
  const field = (name, label, {hint, ...attributes} = {}) => html`
    <${Field} label=${label} hint=${hint} error=${form.errorOf('auth.' + name)}>
      <input value=${auth[name]} autocomplete="off" onInput=${e => change({[name]: e.target.value})} ...${attributes}/></>`;
  const secret = {
    type: 'password',
    autocomplete: 'new-password',
    hint: 'It is stored encrypted and never shown.',
  };
  const basic = () => html`<div class="two">
    ${field('username', 'User name')}${field('password', 'Password', secret)}</div>`;
  const oauth2 = () => html`
    ${field('token_url', 'Token URL', {type: 'url', hint: 'Where your identity provider issues tokens.'})}
    <div class="two">
      ${field('client_id', 'Client ID')}
      ${field('client_secret', 'Client secret', secret)}
      ${field('scopes', 'Scopes (optional)', {hint: 'Separated by spaces.'})}
      <${Field} label="Client ID and secret are sent" error=${form.errorOf('auth.credentials_in')}>
        <${Select} value=${auth.credentials_in} options=${places}
          onChange=${credentials_in => change({credentials_in})}/></>
    </div>
    <${Field} label="Parameters (optional)" error=${form.errorOf('auth.parameters')}
      hint="One per line, for example audience=https://api.example.com/">
      <textarea class="low" value=${auth.parameters} spellcheck="false"
        onInput=${e => change({parameters: e.target.value})}></textarea></>`;
  return html`<${Panel} id="authentication" title="Authentication"><div class="stack">
    <${Field} label="Authenticate with" hint="Sent in the Authorization header of every request."
      error=${form.errorOf('auth.type')}>
      <${Select} value=${auth.type} options=${types} onChange=${type => change({type})}/></>
    ${auth.type === 'basic' && basic()}${auth.type === 'oauth2' && oauth2()}
  </div></>`;
}
