// @ts-check
// The overview's line about how far back the stored events reach.
import {html, useApi, useInterval, Time} from '../../kit.js';

/** Reach shows nothing while a part of the cluster can't be read. Attention reports that. */
export function Reach() {
  const {data, warnings, reload} = useApi('/api/retention');
  useInterval(data?.data_since ? 60_000 : 5000, reload);
  if (!data || warnings) return null;

  const reach = data.data_since && html`Stored events reach back to <${Time} exact at=${data.data_since}/>. `;
  if (!data.shortened) return reach && html`<p class="soft">${reach}</p>`;

  return html`<div class="note warn" role="status">
    <b>Events are deleted before their retention ends, to save disk space.</b> ${reach}
    ${data.ids_since && html`Duplicates are recognized back to <${Time} exact at=${data.ids_since}/>.`}</div>`;
}
