// The name and role of the person or key that is signed in.
import {html, session, currentRole, Text} from '../kit.js';

export function SignedInAs() {
  if (session.open) return null;

  const name = session.name || 'Admin key file';
  return html`<p class="who"><span class="unseen">Signed in as </span>
    <b class="clip" title=${name}><${Text}>${name}</></b> <span>${currentRole()}${!session.roles && ' key'}</span></p>`;
}
