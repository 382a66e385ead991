// The panel of a webhook's settings with its certificates and the addresses that it may connect to.
import {html, settingLabels} from '../../kit.js';
import {Panel, Field} from '../../components/parts.js';

/** tlsForm returns the values of the inputs. The API never returns the key. */
export const tlsForm = tls => ({ca: tls?.ca ?? '', certificate: tls?.certificate ?? '', key: ''});

export function parseTLS(tls) {
  const filled = Object.entries(tls).filter(([, text]) => text.trim());
  return filled.length > 0 ? Object.fromEntries(filled) : null;
}

export function Connection({w, form: {values, change, input, errorOf}}) {
  const field = (
    name,
    label,
    hint,
  ) => html`<${Field} label=${label} hint=${hint} error=${errorOf('tls.' + name)}>
    <textarea spellcheck=${false} autocomplete="off" value=${values.tls[name]}
      onInput=${e => change({tls: {...values.tls, [name]: e.target.value}})}/></>`;
  const keyHint = w.tls?.certificate
    ? 'A key is stored. Enter it only with a new certificate.'
    : 'In PEM. It is stored encrypted and never shown.';

  return html`<${Panel} id="tls" title="TLS and addresses"><div class="two">
    ${field('ca', 'CA certificates', 'In PEM, to verify the receiver. Leave empty to use those of the system.')}
    ${field('certificate', settingLabels['tls.certificate'], 'In PEM, for a receiver that requires mutual TLS.')}
    ${field('key', settingLabels['tls.key'], keyHint)}
    <${Field} label=${settingLabels.ip_whitelist} error=${errorOf('ip_whitelist')}
      hint="One per line, for example 203.0.113.0/24. Leave empty to allow any.">
      <textarea ...${input('ip_whitelist')}/></>
  </div></>`;
}
