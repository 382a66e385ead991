// The signatures of a webhook, and the additional signature, which a tenant has too.
import {html, settingLabels} from '../../kit.js';
import {Panel, Field, Checkbox, Select} from '../../components/parts.js';
import {basePath} from '../../frame/base-path.js';
import {headerLines, parseHeaders} from './settings-headers.js';

export const signatureForm = signature =>
  signature?.headers ? {...signature, headers: headerLines(signature.headers)} : signature;

export function parseSignature(signature) {
  if (!signature) return null;

  const {secret, headers, ...parsed} = signature;
  if (secret) parsed.secret = secret;
  if (headers !== undefined) parsed.headers = parseHeaders(headers, 'signature.headers');
  return parsed;
}

const kinds = [
  ['none', 'None'],
  ['convoy', 'Convoy'],
  ['github', 'GitHub'],
  ['outpost', 'Outpost'],
  ['shopify', 'Shopify'],
  ['stripe', 'Stripe'],
  ['svix', 'Svix'],
  ['own', 'Own form'],
];

const sample = {
  headers: 'X-Signature: sha256={signature}',
  content: '{body}',
  algorithm: 'hmac-sha256',
  encoding: 'hex',
  secret_encoding: 'text',
};

const kindOf = signature => (signature ? signature.preset || 'own' : '');

/** AdditionalSignature edits the value signature. That of a tenant has no secret. */
export function AdditionalSignature({form: {values, initial, change, errorOf}, ofTenant = false}) {
  const {signature} = values;
  const kind = kindOf(signature);
  const set = (name, value) => change({signature: {...signature, [name]: value}});

  const choose = chosen => {
    if (!chosen || chosen === 'none')
      return change({signature: chosen && !ofTenant ? {preset: chosen} : null});

    const fresh = chosen === 'own' ? sample : {preset: chosen};
    const secret = signature?.secret ?? initial.signature?.secret;
    change({signature: {...(chosen === kindOf(initial.signature) ? initial.signature : fresh), secret}});
  };

  const field = (name, label, input, hint) =>
    html`<${Field} label=${label} hint=${hint} error=${errorOf('signature.' + name)}>${input}</>`;
  const text = name => ({
    value: signature[name] ?? '',
    spellcheck: false,
    onInput: e => set(name, e.target.value),
  });
  const area = (name, label, hint) =>
    field(name, label, html`<textarea class="low" ...${text(name)}/>`, hint);
  const choice = (name, label, all) =>
    field(
      name,
      label,
      html`<${Select} value=${signature[name]} options=${all.map(one => [one, one])}
      onChange=${value => set(name, value)}/>`,
    );

  const manual = html`<a href=${basePath + '/docs/moving#your-own-form'}>Placeholders and examples</a>`;
  const ownForm = () => html`
    ${area('headers', 'Signature headers', 'One per line, Name: template. One of them contains {signature}.')}
    ${area('content', 'Signed content', manual)}
    <div class="two">
      ${choice('algorithm', 'Algorithm', ['hmac-sha256', 'hmac-sha512', 'hmac-sha1'])}
      ${choice('encoding', 'Encoding of the signature', ['hex', 'base64'])}
      ${choice('secret_encoding', 'Encoding of the secret', ofTenant ? ['text', 'base64'] : ['text', 'base64', 'hex'])}
    </div>`;
  const secret = () =>
    field(
      'secret',
      'Secret of this signature (optional)',
      html`<input type="password" autocomplete="new-password" ...${text('secret')}/>`,
      'The secret that the receiver already has. Leave empty to use the webhook’s signing secret.',
    );

  return html`<${Field} label="Additional signature" hint="For receivers that verify the signatures of another system.">
      <${Select} value=${ofTenant ? kind || 'none' : kind} onChange=${choose}
        options=${ofTenant ? kinds : [['', 'As in the tenant’s settings'], ...kinds]}/></>
    ${kind === 'own' && ownForm()}
    ${!ofTenant && signature && kind !== 'none' && secret()}`;
}

// SignatureSecret lets a customer enter the additional signature's own secret, which another host needs again.
export function SignatureSecret({form}) {
  const saved = form.initial.signature;
  const {signature} = form.values;
  const enter = e => form.change({signature: {...saved, secret: e.target.value || saved.secret}});
  const entered = signature?.secret === saved.secret ? '' : (signature?.secret ?? '');
  return html`<${Field} label="Secret of the additional signature" error=${form.errorOf('signature')}
      hint="Leave it empty to keep the saved secret. Enter it again if you change the URL’s host or port.">
      <input type="password" autocomplete="new-password" disabled=${!signature} value=${entered} onInput=${enter}/></>
    <${Checkbox} checked=${!signature} onChange=${remove => form.change({signature: remove ? null : saved})}>
      Remove the additional signature</>`;
}

const signatureHeaders = [
  ['both', 'Both'],
  ['standard', 'Only Standard Webhooks (webhook-signature)'],
  ['omnisales', 'Only OmniSales (X-Webhook-Signature)'],
];

export const Signatures = ({w, form}) => html`<${Panel} id="signatures" title="Signatures"><div class="stack">
  <${Field} label=${settingLabels.signature_headers} error=${form.errorOf('signature_headers')}
    hint="Sending only one saves CPU. The libraries and sample receivers need webhook-signature.">
    <${Select} name="signature_headers" value=${form.values.signature_headers} options=${signatureHeaders}
      onChange=${signature_headers => form.change({signature_headers})}/></>
  <${Checkbox} checked=${form.values.v1a} onChange=${v1a => form.change({v1a})}>Also sign with Ed25519 (v1a)</>
  ${w.public_key && html`<p><span class="soft">Public key</span> <code class="tag wrap">${w.public_key}</code></p>`}
  <${AdditionalSignature} form=${form}/>
</div></>`;
