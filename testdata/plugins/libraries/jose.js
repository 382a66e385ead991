import { SignJWT, importJWK, jwtVerify } from 'jose';
import keys from '../../../plugins/testdata/keys.json';

const keyNames = { RS256: 'RSA-2048', PS384: 'RSA-2048', ES256: 'P-256', ES512: 'P-521', EdDSA: 'Ed25519' };

// Tokens differ by their time, so the result has what verifying them gives.
export default async function transform(event) {
  const results = [];
  for (const [alg, name] of Object.entries(keyNames)) {
    const token = await new SignJWT({ sub: event.id }).setProtectedHeader({ alg }).setIssuedAt()
      .setExpirationTime('1m').sign(await importJWK(keys[name], alg));

    const { d, p, q, dp, dq, qi, ...publicKey } = keys[name];
    const { payload, protectedHeader } = await jwtVerify(token, await importJWK(publicKey, alg));
    results.push([protectedHeader, payload.sub, token.length]);
  }
  return results;
}
