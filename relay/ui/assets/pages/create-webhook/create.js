// The form that creates a webhook, and the new webhook's secret.
import {
  html,
  useState,
  useEffect,
  useApi,
  duration,
  plural,
  session,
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
  Select,
  Loaded,
  ErrorNote,
  Warnings,
  SubmitButton,
  useForm,
  requireFields,
  isRepeatedClick,
} from '../../components/parts.js';
import {timeFilter} from '../../components/time-range.js';
import {isSameSchedule} from '../webhook-settings/retries.js';
import {attemptTimes} from '../webhook-settings/schedule.js';
import {Panels, shownSections} from '../webhook-settings/sections.js';
import {blankWebhook, changedFields, formOf} from '../webhook-settings/settings-fields.js';
import {kindOf} from '../webhook-settings/settings-table.js';
import {Secret} from './secret.js';

const required = {
  name: 'Enter a name.',
  url: 'Enter the URL of your receiver.',
  events: 'Choose at least one event.',
};

const Head = ({children}) => html`<div>
  ${!session.portal && html`<p class="crumbs"><${Link} href="/webhooks">Webhooks</> /</p>`}
  <h1>${children}</h1></div>`;

export function Create() {
  const [created, setCreated] = useState();
  const presets = useApi('/api/retry-presets');
  if (created) return html`<${Created} webhook=${created.data} warnings=${created.warnings}/>`;
  if (!hasRole('customer')) return html`<${NotAllowed}/>`;

  return html`<${Loaded} of=${presets}>${all => html`
    <${CreateForm} schedule=${all[0]} onCreate=${setCreated}/>`}</>`;
}

const NotAllowed = () => html`<div class="page"><${Head}>Create Webhook</>
  <${Panel}><${Empty} title=${'Your key can only read' + (hasRole('replay') ? ' and resend' : '')}>
    <p>Creating a webhook needs a key with the role Manage. Ask an admin for one.</p>
    <${Link} class="button" href="/webhooks">Back to the webhooks</></></></div>`;

// The sections with a summary are folded, because most webhooks need no change there.
const summaries = {
  plugins: ({plugins}) =>
    plugins.map(p => p.name).join(', ') || 'Send XML or another format, or remove personal data',
  request: () => 'Login, format, headers, batches' + (session.portal ? '' : ', TLS'),
  delivery: ({max_retries, retry}) =>
    plural(+max_retries, 'attempt') +
    (max_retries > 1 ? ` over ${duration(attemptTimes(max_retries, retry).at(-1))}` : ''),
  signing: () => 'Every request is signed. Add other kinds of signature',
};

/**
 * CreateForm sends all settings in one request, so that no event leaves without the login, filter or plugins.
 * @param {{schedule: {max_retries: number, retry: object}, onCreate: (response: any) => void}} props
 */
function CreateForm({schedule: {max_retries, retry}, onCreate}) {
  const [{customer = '', events = ''}] = useParams();
  const blank = formOf(blankWebhook);
  const create = async ({start, since, ...values}) => {
    requireFields(values, required);

    const webhook = changedFields(blank, {...values, customer: values.customer.trim() || undefined});
    const {format} = kindOf(webhook.url);
    if (format) webhook.format ??= format;

    if (start === 'custom') requireFields({since}, {since: 'Enter a date and a time.'});
    if (start) webhook.since = timeFilter(start === 'custom' ? {since} : {range: start}).since;

    // The node gives mail and chat services a longer schedule, but only if the request has none.
    if (isSameSchedule({max_retries, retry}, webhook)) {
      delete webhook.max_retries;
      delete webhook.retry;
    }

    onCreate(await apiRequest('POST', '/api/webhooks', webhook));
  };
  const initial = {
    ...blank,
    max_retries,
    retry,
    customer,
    events: events ? events.split(',') : [],
    start: '',
    since: '',
  };
  const form = useForm(initial, create, {draft: `a new webhook ${customer} ${events}`});

  const draw = section => {
    const panels = html`<${Panels} section=${section} w=${blankWebhook} form=${form}/>`;
    if (section.id === 'events' && !session.portal) return [panels, html`<${Start} form=${form}/>`];

    const summary = summaries[section.id]?.(form.values);
    if (!summary) return panels;

    return html`<details class="folded" onInvalid=${e => (e.currentTarget.open = true)}>
      <summary><b>${section.title}</b> <span class="soft">${summary}</span></summary>${panels}</details>`;
  };
  const sections = shownSections().filter(section => section.panels.length > 0);

  return html`<form class="page" onSubmit=${form.onSubmit} novalidate>
    <${Head}>Create Webhook</>
    ${sections.map(draw)}
    ${form.error && html`<${ErrorNote} error=${form.error}/>`}
    <div class="row"><${SubmitButton} form=${form}>Create Webhook</>
      <${Link} class="button" href="/webhooks" onClick=${form.reset}>Cancel</></div></form>`;
}

const starts = [
  ['', 'New events only'],
  ['1h', 'The last hour'],
  ['24h', 'The last 24 hours'],
  ['7d', 'The last 7 days'],
  ['custom', 'Events since …'],
];

// Start chooses the earlier events that a new webhook gets. That is not a setting, so only this form has it.
function Start({form}) {
  const {start, since} = form.values;
  const error = form.errorOf('since');
  const isCustom = start === 'custom';
  const hint =
    start && 'Stored events are sent too. New events of an ordering key wait for its earlier ones.';

  return html`<${Panel} title="Earlier events"><div class="two">
    <${Field} label="Start with" hint=${hint} error=${!isCustom && error}>
      <${Select} options=${starts} value=${start} onChange=${start => form.change({start, since: ''})}/></>
    ${
      isCustom &&
      html`<${Field} label="Since" error=${error}>
      <input type="datetime-local" value=${since} onChange=${e => form.change({since: e.target.value})}/></>`
    }</div></>`;
}

// The form has already shown which plugins follow their latest version.
const isNews = warning => warning.code !== 'plugin_unpinned';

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
    <${Warnings} all=${warnings?.filter(isNews)}/>
    <${Secret} secret=${webhook.secret} url=${webhook.url}/>
    <div class="row">
      <${Link} class="button main" href=${'/webhooks/' + webhook.id} onClick=${onSaved}>I have saved the secret</>
    </div></div>`;
}
