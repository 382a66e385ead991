// @ts-check
// The page of a deleted webhook: its name, its address and its attempts.
import {html, useEffect, setTitle, Link, Text, Time} from '../../kit.js';
import {Attempts} from '../attempts/attempts.js';

/** @param {{w: {id: string, name: string, url: string, customer: string | null, deleted_at: string}}} props */
export function DeletedWebhook({w}) {
  useEffect(() => {
    setTitle(w.name);
  }, [w.name]);
  return html`<div class="page">
    <div class="head"><div class="grow">
      <p class="crumbs"><${Link} href="/webhooks">Webhooks</> /</p>
      <h1><${Text}>${w.name}</></h1>
      <p class="sub mono"><${Text}>${w.url}</></p>
      ${w.customer && html`<p class="sub">Customer <b>${w.customer}</b></p>`}</div></div>
    <div class="note warn" role="status">This webhook was deleted on <${Time} exact at=${w.deleted_at}/>.
      ${' '}Its attempts are kept until their events expire.</div>
    <${Attempts} w=${w}/></div>`;
}
