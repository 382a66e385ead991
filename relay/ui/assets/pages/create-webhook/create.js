// The form that creates a webhook, and the new webhook's secret.
import {
  html,
  useState,
  useEffect,
  useEventTypes,
  apiRequest,
  hasRole,
  navigate,
  useLeaveQuestion,
  useParams,
  Link,
  Text,
} from '../../kit.js';
import {
  Panel,
  Empty,
  Field,
  ErrorNote,
  Warnings,
  SubmitButton,
  useForm,
  requireFields,
  isRepeatedClick,
} from '../../components/parts.js';
import {TypePicker} from '../../components/typepicker.js';
import {RetryPreset} from '../webhook-settings/retries.js';
import {Secret} from './secret.js';
import {AutoReplay, BodyFormat} from '../webhook-settings/settings-fields.js';

const blank = {
  name: '',
  url: '',
  description: '',
  events: [],
  format: 'json',
  auto_replay: false,
};
const required = {
  name: 'Enter a name.',
  url: 'Enter the URL of your receiver.',
  events: 'Choose at least one event.',
};

const isMail = url => /^mailto:/i.test(url);

const Head = ({children}) => html`<div>
  <p class="crumbs"><${Link} href="/webhooks">Webhooks</> /</p><h1>${children}</h1></div>`;

export function Create() {
  const [created, setCreated] = useState();
  if (created) return html`<${Created} webhook=${created.data} warnings=${created.warnings}/>`;
  if (!hasRole('customer')) return html`<${NotAllowed}/>`;
  return html`<${CreateForm} onCreate=${setCreated}/>`;
}

const NotAllowed = () => html`<div class="page"><${Head}>Create Webhook</>
  <${Panel}><${Empty} title=${'Your key can only read' + (hasRole('replay') ? ' and replay' : '')}>
    <p>Creating a webhook needs a key with the role Manage. Ask an admin for one.</p>
    <${Link} class="button" href="/webhooks">Back to the webhooks</></></></div>`;

function CreateForm({onCreate}) {
  const [types, typesError] = useEventTypes();
  const [{customer = '', events = '', retry}] = useParams();
  const create = async ({customer, ...webhook}) => {
    requireFields(webhook, required);
    if (isMail(webhook.url) && webhook.format === blank.format) webhook.format = 'text';
    onCreate(await apiRequest('POST', '/api/webhooks', {...webhook, customer: customer.trim() || undefined}));
  };
  const initial = {
    ...blank,
    customer,
    events: events ? events.split(',') : [],
    retry: retry ? {preset: retry} : undefined,
  };
  const form = useForm(initial, create, {draft: `a new webhook ${customer} ${events}`});
  const {values, change, input, errorOf} = form;
  const picker = typesError
    ? html`<${ErrorNote} error=${typesError}/>`
    : types
      ? html`<${TypePicker} types=${types} selected=${values.events} onChange=${events => change({events})}/>`
      : html`<p class="soft">Loading …</p>`;
  return html`<form class="page" onSubmit=${form.onSubmit} novalidate>
    <${Head}>Create Webhook</>
    <${Panel}><div class="stack">
      <div class="two">
        <${Field} label="Name" error=${errorOf('name')} hint="For example: ERP orders">
          <input ...${input('name')}/></>
        <${Field} label="URL" error=${errorOf('url')} hint="We send a POST request here for each event.">
          <input type="url" placeholder="https://your-app.com/webhooks/orders" ...${input('url')}/></>
      </div>
      <div class=${hasRole('manage') ? 'two' : ''}>
        <${Field} label="Description (optional)" error=${errorOf('description')}>
          <input ...${input('description')}/></>
        ${
          hasRole('manage') &&
          html`<${Field} label="Customer (optional)" error=${errorOf('customer')}
            hint="The webhook then gets only the events of this customer. It can’t be changed later.">
            <input ...${input('customer')}/></>`
        }
      </div>
      <${BodyFormat} value=${values.format} error=${errorOf('format')} onChange=${format => change({format})}/>
      <div class="field" role="group" aria-labelledby="events"><span class="label" id="events">Events</span>
        ${errorOf('events') && html`<span class="fault" role="alert">${errorOf('events')}</span>`}
        ${picker}
      </div>
      <${RetryPreset} value=${values.retry?.preset} error=${errorOf('retry')}
        forService=${isMail(values.url) || ['slack', 'teams'].includes(values.format)}
        onChange=${({name}) => change({retry: name === 'default' ? undefined : {preset: name}})}/>
      <${AutoReplay} form=${form}/>
      ${form.error && html`<${ErrorNote} error=${form.error}/>`}
      <div class="row"><${SubmitButton} form=${form}>Create Webhook</>
        <${Link} class="button" href="/webhooks" onClick=${form.reset}>Cancel</></div>
    </div></></form>`;
}

// Created shows the secret until it is saved. Back leads to the page before the form from then on.
function Created({webhook, warnings}) {
  const allowLeaving = useLeaveQuestion('The secret is shown only once. Leave without saving it?');
  useEffect(() => {
    scrollTo(0, 0); // useAddress does not scroll, because the address has not changed
    document.querySelector('main').focus({preventScroll: true});
  }, []);
  const onSaved = e => {
    e.preventDefault();
    if (isRepeatedClick(e)) return;
    allowLeaving();
    navigate('/webhooks/' + webhook.id, true);
  };
  return html`<div class="page">
    <${Head}><${Text}>${webhook.name}</> is ready</>
    <${Warnings} all=${warnings}/>
    <${Secret} secret=${webhook.secret}/>
    <div class="row">
      <${Link} class="button main" href=${'/webhooks/' + webhook.id} onClick=${onSaved}>I have saved the secret</>
    </div></div>`;
}
