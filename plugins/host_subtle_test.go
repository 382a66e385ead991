package plugins

import (
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/json"
	"maps"
	"math/big"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

// withKeys returns JavaScript that defines keys, private JWKs that were made for these tests, and helpers.
func withKeys(tb testing.TB) string {
	tb.Helper()
	keys, err := os.ReadFile("testdata/keys.json")
	must(tb, err)
	return "const keys = " + string(keys) + `
const bytes = Uint8Array.of(1, 2, 3)
const algorithm = (name, more) => ({name, hash: 'SHA-256', namedCurve: 'P-256', saltLength: 32, ...more})
const load = (key, algorithm, usage = 'sign', format = 'jwk') =>
  crypto.subtle.importKey(format, key, algorithm, true, [usage])
const sign = async (key, algorithm) =>
  new Uint8Array(await crypto.subtle.sign(algorithm, await load(key, algorithm), bytes)).toHex()
`
}

// Node.js and a script each verify the signatures of the other, with keys in every format.
func TestScriptsAndNodeAcceptEachOthersSignatures(t *testing.T) {
	t.Parallel()
	type signed struct {
		Algorithm  map[string]any `json:"algorithm"`
		Keys       map[string]any `json:"keys"`
		Described  any            `json:"described"`
		Signatures []string       `json:"signatures"`
	}
	var fromNode []signed
	runNode(t, withKeys(t)+`
import {createPrivateKey, createPublicKey} from 'node:crypto'
const cases = []
for (const [name, a] of [
  ['RSA-2048', algorithm('RSASSA-PKCS1-v1_5')],
  ['RSA-2048', algorithm('RSASSA-PKCS1-v1_5', {hash: 'SHA-1'})],
  ['RSA-2048', algorithm('RSA-PSS')],
  ['RSA-4096', algorithm('RSA-PSS', {hash: {name: 'SHA-512'}, saltLength: 20})],
  ['P-256', algorithm('ECDSA')],
  ['P-256', algorithm('ECDSA', {hash: 'SHA-512'})],
  ['P-384', algorithm('ECDSA', {hash: 'SHA-384', namedCurve: 'P-384'})],
  ['P-521', algorithm('ECDSA', {namedCurve: 'P-521'})],
  ['Ed25519', algorithm('Ed25519')],
]) {
  const key = createPrivateKey({key: keys[name], format: 'jwk'})
  const publicKey = createPublicKey(key)
  const formats = {
    jwk: keys[name],
    publicJWK: publicKey.export({format: 'jwk'}),
    pkcs8: key.export({format: 'der', type: 'pkcs8'}).toHex(),
    spki: publicKey.export({format: 'der', type: 'spki'}).toHex(),
  }
  const loaded = await load(formats.publicJWK, a, 'verify')
  if (!name.startsWith('RSA')) formats.raw = new Uint8Array(await crypto.subtle.exportKey('raw', loaded)).toHex()
  cases.push({algorithm: a, keys: formats, signatures: [await sign(keys[name], a)]})
}
console.log(JSON.stringify(cases))`, &fromNode)

	h := openHost(t)
	module := transform(t, withKeys(t)+`
const {algorithm: a, keys: {jwk, publicJWK, ...encoded}, signatures} = event.data
const from = (format, usage) => load(Uint8Array.fromHex(encoded[format]), a, usage, format)
const good = Uint8Array.fromHex(signatures[0])

const publicKeys = [load(publicJWK, a, 'verify'), from('spki', 'verify')]
if (encoded.raw) publicKeys.push(from('raw', 'verify'))
for (const key of await Promise.all(publicKeys)) {
  const verify = (signature, data) => crypto.subtle.verify(a, key, signature, data)
  if (!await verify(good, bytes)) throw new Error('a good signature is refused')
  if (await verify(good, bytes.subarray(1))) throw new Error('other data is accepted')
  if (await verify(good.subarray(1), bytes)) throw new Error('a short signature is accepted')
}

const key = await from('pkcs8', 'sign')
event.data.described = [key.type, key.algorithm]
event.data.signatures = [await sign(jwk, a), new Uint8Array(await crypto.subtle.sign(a, key, bytes)).toHex()]
return event.data`)

	var fromScript []string
	for _, c := range fromNode {
		text, err := json.Marshal(c)
		must(t, err)
		out := h.runModule(module, "", event("evt_1", string(text)))
		if out.Verdict != relay.ChainDeliver {
			t.Fatalf("%v: %s", c.Algorithm, out.Reason)
		}
		fromScript = append(fromScript, string(out.Body))
	}

	var faults []string
	runNode(t, withKeys(t)+`
import {isDeepStrictEqual} from 'node:util'
const faults = []
for (const {algorithm: a, keys, described, signatures} of [`+strings.Join(fromScript, ",")+`]) {
  const key = await load(keys.publicJWK, a, 'verify')
  for (const signature of signatures) {
    if (!await crypto.subtle.verify(a, key, Uint8Array.fromHex(signature), bytes)) faults.push(JSON.stringify(a))
  }
  const wanted = JSON.parse(JSON.stringify(['private', key.algorithm]))
  if (!isDeepStrictEqual(described, wanted)) faults.push(JSON.stringify([described, wanted]))
}
console.log(JSON.stringify(faults))`, &faults)
	if len(faults) > 0 || len(fromScript) == 0 {
		t.Errorf("of %d cases, Node.js refuses %q", len(fromScript), faults)
	}
}

func TestSignaturesRepeatForTheSameAttempt(t *testing.T) {
	t.Parallel()
	h := openHost(t, withSecret("ours"))
	for call, wantShared := range map[string]bool{
		`sign(keys['RSA-2048'], algorithm('RSASSA-PKCS1-v1_5'))`: true,
		`sign(keys['RSA-2048'], algorithm('RSA-PSS'))`:           false, // its salt is random
		`sign(keys['P-256'], algorithm('ECDSA'))`:                true,
		`sign(keys.Ed25519, algorithm('Ed25519'))`:               true,
	} {
		module := script(t, withKeys(t)+"export default () => "+call)
		first := h.runModule(module, "", event("evt_1", data))
		if first.Verdict != relay.ChainDeliver || first.Reusable != wantShared {
			t.Errorf("%s: %s, shared: %v", call, first.Reason, first.Reusable)
		}
		for range 8 { // package crypto makes some of its functions unrepeatable by a coin toss
			if again := h.runModule(module, "", event("evt_1", data)); string(again.Body) != string(first.Body) {
				t.Fatalf("%s: %s, then %s", call, first.Body, again.Body)
			}
		}
	}
}

func TestUnusableKeysAreExplained(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	module := script(t, withKeys(t)+`
const rsa = keys['RSA-2048'], pkcs1 = algorithm('RSASSA-PKCS1-v1_5'), ecdsa = algorithm('ECDSA')
const ones = bits => new Uint8Array(bits / 8).fill(255).toBase64({alphabet: 'base64url'})
export default event => eval(event.data)`)

	for call, want := range map[string]string{
		`load('-----BEGIN PRIVATE KEY', pkcs1, 'sign', 'pkcs8')`: "Uint8Array.fromBase64",
		`load(bytes, pkcs1, 'sign', 'pkcs8')`:                    "openssl pkcs8 -topk8",
		`load(bytes, pkcs1, 'verify', 'spki')`:                   "BEGIN PUBLIC KEY",
		`load(bytes, algorithm('Ed25519'), 'verify', 'raw')`:     "32 bytes",
		`load(JSON.stringify(rsa), pkcs1)`:                       "an object with kty",
		`load(rsa, ecdsa)`:                                       "the key is for RSA, not ECDSA P-256",
		`load(keys['P-384'], ecdsa)`:                             "the key is for ECDSA P-384, not ECDSA P-256",
		`load(keys['P-256'], {name: 'ECDSA'})`:                   "needs a curve",
		`load(rsa, pkcs1, 'verify')`:                             "because it is a private key",
		`load({...rsa, p: rsa.q}, pkcs1)`:                        "DataError",
		`load({...rsa, qi: undefined}, pkcs1)`:                   "needs two primes",
		`load({...rsa, p: ones(2040)}, pkcs1)`:                   "of about the same size",
		`load({...rsa, n: ones(512)}, pkcs1)`:                    "1024 to 8192 bits, not 512",
		`load({kty: 'RSA', n: ones(16384), e: 'AQAB'}, pkcs1)`:   "1024 to 8192 bits, not 16384",
		`load({...rsa, e: ones(2040)}, pkcs1)`:                   "needs an exponent",
		`load({...rsa, d: ones(400_000)}, pkcs1)`:                "at most 32768 bytes",
		`load({...keys.Ed25519, d: 'AQAB'}, {name: 'Ed25519'})`:  "a complete key",
		`sign(rsa, algorithm('RSA-PSS', {saltLength: 2 ** 40}))`: "saltLength must be from 1",
		`sign(rsa, algorithm('RSA-PSS', {saltLength: 300}))`:     "too small for this hash and saltLength",
		`sign(keys['P-256'], {...ecdsa, hash: undefined})`:       "needs a hash",

		`load(rsa, pkcs1).then(key => crypto.subtle.sign('RSA-PSS', key, bytes))`: "is for RSASSA-PKCS1-v1_5, not",
	} {
		quoted, err := json.Marshal(call)
		must(t, err)
		step := h.runModule(module, "", event("evt_1", string(quoted))).Steps[0]
		if !strings.Contains(step.Reason, want) || step.Crashed {
			t.Errorf("%s\n got %s\nwant %s", call, step.Reason, want)
		}
	}
}

// Package x509 would need minutes to find the values that this key leaves out.
func TestKeyWithAHugePrimeIsRefusedUnread(t *testing.T) {
	t.Parallel()
	odd := func(bits int) *big.Int { return new(big.Int).SetBit(big.NewInt(1), bits-1, 1) }
	numbers, err := asn1.Marshal([]*big.Int{big.NewInt(0), odd(2048), big.NewInt(3), odd(2000), odd(200_000), odd(9)})
	must(t, err)
	der, err := asn1.Marshal([]any{0, pkix.AlgorithmIdentifier{Algorithm: oidRSA}, numbers})
	must(t, err)

	if _, err := decodePKCS8(der); err != errNotPKCS8 {
		t.Error(err)
	}
}

func TestSigningEndsWithTheFuelAndSoonerWithALargerKey(t *testing.T) {
	t.Parallel()
	h := openHost(t, func(o *Options) { o.Limits.Fuel = DefaultFuel / 12 })
	module := script(t, withKeys(t)+`export default async event => {
  for (;;) console.log(await sign(keys[event.data], algorithm('RSA-PSS')))
}`)

	signatures := func(key string) int {
		step := h.runModule(module, "", event("evt_1", `"`+key+`"`)).Steps[0]
		if !strings.HasPrefix(step.Reason, endsFuel) {
			t.Errorf("%s: %s", key, step.Reason)
		}
		return len(step.Logs)
	}
	if small, large := signatures("RSA-2048"), signatures("RSA-4096"); large == 0 || small < 4*large {
		t.Errorf("the fuel is enough for %d signatures with 2,048 bits, and %d with 4,096", small, large)
	}
}

// BenchmarkSubtle shows whether the prices are fair: a unit of fuel should take as long as in guest code.
func BenchmarkSubtle(b *testing.B) {
	text, err := os.ReadFile("testdata/keys.json")
	must(b, err)
	var keys map[string]json.RawMessage
	must(b, json.Unmarshal(text, &keys))

	h := openHost(b)
	module := script(b, withKeys(b)+`export default async ({data: [name, operation]}) => {
  const a = algorithm({R: 'RSASSA-PKCS1-v1_5', P: 'ECDSA', E: 'Ed25519'}[name[0]], {namedCurve: name})
  const key = await load(keys[name], a)
  const publicKey = await load({...keys[name], d: undefined}, a, 'verify')
  const signature = await crypto.subtle.sign(a, key, bytes)
  const run = {
    import: () => load(keys[name], a),
    sign: () => crypto.subtle.sign(a, key, bytes),
    verify: () => crypto.subtle.verify(a, publicKey, signature, bytes),
  }[operation]
  for (let i = 0; i < 10; i++) await run()
}`)
	for _, name := range slices.Sorted(maps.Keys(keys)) {
		for _, operation := range []string{"import", "sign", "verify"} {
			b.Run(name+"/"+operation, func(b *testing.B) {
				chain := []relay.ResolvedPlugin{h.add("subtle", module, "")}
				in := event("evt_1", `["`+name+`","`+operation+`"]`)
				var out relay.ChainResult
				measure(b, func() { h.Run(chain, in, &out) })
				if out.Verdict != relay.ChainDeliver {
					b.Fatal(out.Reason)
				}
				b.ReportMetric(float64(out.Steps[0].Fuel), "fuel/op")
			})
		}
	}
}
