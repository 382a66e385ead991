// A checklist of event types, by group and with a search.
import {html, useState, useMemo, useApi, Text} from '../kit.js';
import {Checkbox} from './parts.js';
import {matchesPattern} from '../api/stream-hub.js';

// matchesType reports whether one of the patterns selects an event type.
export const matchesType = (patterns, name) => patterns.some(pattern => matchesPattern(pattern, name));

// groupTypes returns pairs of a word and the types whose names start with it.
export const groupTypes = types => [...Map.groupBy(types, t => t.name.split(/[./:]/)[0] || t.name)];

// splitByUse returns the types that the tenant sends, and the others. Before its first event, all count as sent.
export function splitByUse(types) {
  const used = types.filter(t => !t.unused);
  return used.length > 0 ? [used, types.filter(t => t.unused)] : [types, []];
}

// Alerts about webhooks, sent by the gateway itself. The pattern * doesn't include them.
const alerts = [
  {name: 'delivery.needs_attention', description: 'Events were refused or skipped, or have waited too long'},
  {name: 'webhook.failing', description: 'A webhook keeps failing'},
  {name: 'webhook.recovered', description: 'A webhook works again'},
  {
    name: 'webhook.deliveries_failed',
    description: 'Deliveries failed: one message for all within five minutes',
  },
  {name: 'delivery.dead', description: 'A delivery ran out of retries'},
];

const TypeBox = ({type, isUnused = false, ...rest}) => html`<${Checkbox} ...${rest}
    aria-label=${type.name} aria-description=${type.description + (isUnused ? ' (no recent events)' : '')}>
  <span><code><${Text}>${type.name}</></code>
    ${type.hidden && !type.inbound && html` <span class="tag">hidden from customers</span>`}
    <span class="soft small"><${Text}>${type.description}</>${isUnused && html` <i>(no recent events)</i>`}</span>
  </span></>`;

// useInboundPatterns returns a pattern for each inbound endpoint whose types are unknown until its first events.
function useInboundPatterns(types, hasInbound) {
  const {data = []} = useApi(hasInbound ? '/api/inbound' : null, {allPages: true});
  const withoutTypes = data.filter(({name}) => !types.some(t => t.inbound === name));
  return withoutTypes.map(({name}) => ({name: name + '.*', description: ''}));
}

const inboundFirst = types => [...types.filter(t => t.inbound), ...types.filter(t => !t.inbound)];

// TypePicker edits a list of event types and patterns. The types that a selected pattern includes
// are checked and can't be changed on their own, unless it is the pattern of their group.
export function TypePicker({types, hasInbound, selected, onChange}) {
  const [search, setSearch] = useState('');
  const groups = useMemo(() => groupTypes(hasInbound ? inboundFirst(types) : types), [types, hasInbound]);
  const patterns = selected.filter(name => name.endsWith('*'));
  const inbound = useInboundPatterns(types, hasInbound);
  const listed = [...inbound, ...types, ...alerts, ...groups.map(([, all]) => ({name: familyOf(all)}))];
  const unlisted = selected.filter(name => name !== '*' && !listed.some(t => t.name === name));
  const isNewPattern = /^[\w./:-]+[./:]\*$/.test(search) && !unlisted.includes(search);
  const toggle = (names, on) => {
    const next = new Set(selected);
    names.forEach(name => (on ? next.add(name) : next.delete(name)));
    onChange([...next]);
  };
  const isFound = t => (t.name + ' ' + t.description).toLowerCase().includes(search.toLowerCase());

  const section = (title, hint, all) =>
    all.some(isFound) &&
    html`<div role="group" aria-label=${title}>
      <p><b>${title}</b> <span class="soft small">${hint}</span></p>
      <div class="types">${all.filter(isFound).map(
        t => html`<${TypeBox} key=${t.name} type=${t}
        checked=${selected.includes(t.name)} onChange=${on => toggle([t.name], on)}/>`,
      )}</div></div>`;

  // A group stays whole, because its checkbox selects its unused types too.
  const [, unused] = splitByUse(types);
  const isFolded = ([, all]) => all.every(t => unused.includes(t));
  const folded = groups.filter(isFolded);
  const foldedTypes = folded.flatMap(([, all]) => all);
  const chosen = selected.filter(name => name !== '*');
  const [wasChosen] = useState(foldedTypes.some(t => matchesType(chosen, t.name)));
  const draw = ([group, all]) => html`<${Group} key=${group} group=${group} types=${all.filter(isFound)}
    selected=${selected} patterns=${patterns} all=${all} unused=${isFolded([group, all]) ? [] : unused}
    onChange=${onChange}/>`;

  return html`<div class="stack tight">
    <div class="row">
      <input type="search" aria-label="Search event types" placeholder="Search, or enter order.*" value=${search}
        onInput=${e => setSearch(e.target.value)} onKeyDown=${e => e.key === 'Enter' && e.preventDefault()}/>
      <span class="soft small" role="status">${selected.length} selected</span>
    </div>
    <div class="groups">
      <${Checkbox} checked=${selected.includes('*')} onChange=${on => toggle(['*'], on)}>
        <span><b>All events</b> (<code>*</code>)<span class="soft small">, including types added later</span></span></>
      ${unlisted.map(
        name => html`<${Checkbox} key=${name} checked onChange=${() => toggle([name], false)}>
        <code><${Text}>${name}</></code></>`,
      )}
      ${isNewPattern && section('Pattern', 'Includes types added later.', [{name: search, description: ''}])}
      ${section('Inbound endpoints', 'All their events, including types that appear later.', inbound)}
      ${groups.filter(group => !isFolded(group)).map(draw)}
      ${
        foldedTypes.some(isFound) &&
        html`<details open=${wasChosen || search !== ''}>
          <summary><b>Other event types</b> <span class="soft small">no recent events</span></summary>
          ${folded.map(draw)}</details>`
      }
      ${section('Gateway alerts', 'Use a separate webhook for these.', alerts)}
    </div></div>`;
}

// familyOf returns the pattern for all types of a group, such as payment.*, or '' if they have no common prefix.
function familyOf(types) {
  const prefix = types[0].name.match(/^[^./:]+[./:]/)?.[0];
  return prefix && types.every(t => t.name.startsWith(prefix)) ? prefix + '*' : '';
}

// Group shows the types of a group that the search has found. If these are all, its checkbox selects their family.
function Group({group, types, all, unused, selected, patterns, onChange}) {
  if (types.length === 0) return null;

  const family = familyOf(all);
  const hasFamily = selected.includes(family);
  const otherPatterns = patterns.filter(pattern => pattern !== family);
  const names = types.map(t => t.name);
  const on = names.filter(name => matchesType(selected, name)).length;
  const changeable = names.filter(name => !matchesType(otherPatterns, name));

  // Removing a type from the family leaves the names of the others.
  const expanded = new Set(selected.flatMap(name => (name === family ? all.map(t => t.name) : name)));
  const replace = (removed, added) =>
    onChange([...[...expanded].filter(name => !removed.includes(name)), ...added]);
  const whole = family && types.length === all.length ? [family] : changeable;

  return html`<div role="group" aria-label=${group + ' events'}>
    <${Checkbox} checked=${on === names.length} indeterminate=${on > 0 && on < names.length}
        disabled=${changeable.length === 0 && !hasFamily} aria-label=${`All ${group} events`}
        onChange=${checked => replace(names, checked ? whole : [])}>
      <b><${Text}>${hasFamily ? family : group}</></b>
      <span class="soft small">${hasFamily ? 'including types added later' : `${on}/${names.length}`}</span></>
    <div class="types">${types.map(
      t => html`<${TypeBox} key=${t.name} type=${t} isUnused=${unused.includes(t)}
      checked=${matchesType(selected, t.name)} disabled=${!changeable.includes(t.name)}
      onChange=${checked => replace([t.name], checked ? [t.name] : [])}/>`,
    )}</div></div>`;
}
