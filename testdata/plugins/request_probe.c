/* The probe with more verbs, for the imports that shape the request. It is a module of its own, because hosts without
 * these imports can't load it. In texts, ~XX is the byte with this hex value.
 *
 *   request  steps, code?, pad?       calls each [import, text, text?] of steps: method_set, path_set, output_raw,
 *                                     output, or trap. pad more bytes follow each step's last text. The header
 *                                     X-Returned has the results. Returns code (0).
 *   digest   algorithm, text, key?, cap?   hash, or hmac with a key; answers {"returned":n,"hex":"…"}
 *   attempt  (nothing)                attempt_at, answers {"returned":n}
 *   init     (nothing)                what each import returned during init
 *   numbers  import, args             like call, with up to seven numbers
 */
#include "edgerelay.h"
#define er_transform probe_transform
#include "probe.c"
#undef er_transform

static int nibble(char c) { return c <= '9' ? c - '0' : c - 'a' + 10; }
/* The bytes that a JSON string stands for, and pad more. */
static er_str bytes(er_str json, size_t pad) {
	char *p = (char *)filled(json.len + pad, 'x').at;
	size_t n = 0;
	for (const char *s = json.at + 1; json.len && s < json.at + json.len - 1; s++) {
		if (*s != '~') p[n++] = *s;
		else p[n++] = nibble(s[1]) << 4 | nibble(s[2]), s += 2;
	}
	return (er_str){p, n + pad};
}

static int do_request(void) {
	size_t pad = (size_t)number(er_config("pad"), 0);
	for (er_str steps = er_config("steps"), key, step; er_next(&steps, &key, &step);) {
		er_str arg[3] = {0};
		for (int i = 0; i < 3 && er_next(&step, &key, &arg[i]);) i++;
		er_str name = bytes(arg[0], 0), a = bytes(arg[1], arg[2].at ? 0 : pad), b = bytes(arg[2], pad);
		if (er_is(name, er_s("trap"))) __builtin_trap();
		if (out.len) put(er_s(","));
		if (er_is(name, er_s("method_set"))) put_number(er_host_method_set(a.at, a.len));
		if (er_is(name, er_s("path_set"))) put_number(er_host_path_set(a.at, a.len));
		if (er_is(name, er_s("output_raw"))) put_number(er_host_output_raw(a.at, a.len, b.at, b.len));
		if (er_is(name, er_s("output"))) er_host_output(a.at, a.len), put_number(0);
	}
	er_header_set(er_s("X-Returned"), out);
	return (int)number(er_config("code"), ER_UNCHANGED);
}

static int do_digest(void) {
	er_str key = bytes(er_config("key"), 0), data = bytes(er_config("text"), 0);
	int algorithm = (int)number(er_config("algorithm"), 256), cap = (int)number(er_config("cap"), 64);
	char sum[64] = {0};
	int n = er_config("key").at ? er_host_hmac(algorithm, key.at, key.len, data.at, data.len, sum, cap)
	                            : er_host_hash(algorithm, data.at, data.len, sum, cap);
	put(er_s("{\"returned\":")), put_number(n), put(er_s(",\"hex\":\""));
	for (int i = 0; i < 2 * n; i++) put((er_str){&"0123456789abcdef"[sum[i / 2] >> (i & 1 ? 0 : 4) & 15], 1});
	put(er_s("\"}"));
	return er_deliver(out);
}

static int64_t during_init[6];
ER_EXPORT(init) int init(void) {
	char sum[32];
	during_init[0] = er_host_output_raw("text/plain", 10, "", 0);
	during_init[1] = er_host_method_set("PUT", 3);
	during_init[2] = er_host_path_set("/a", 2);
	during_init[3] = er_attempt_at();
	during_init[4] = er_host_hash(256, "", 0, sum, sizeof sum);
	during_init[5] = er_host_hmac(256, "", 0, "", 0, sum, sizeof sum);
	return 0;
}
static int do_init(void) {
	for (int i = 0; i < 6; i++) put(er_s(i ? "," : "[")), put_number(during_init[i]);
	put(er_s("]"));
	return er_deliver(out);
}

static int do_numbers(void) {
	size_t a[7] = {0}, n = 0;
	char *p[7];
	er_str args = er_config("args"), name = text("import");
	for (er_str key, value; n < 7 && er_next(&args, &key, &value);) a[n++] = (size_t)number(value, 0);
	__builtin_memcpy(p, a, sizeof p);
	if (er_is(name, er_s("output_raw"))) er_host_output_raw(p[0], a[1], p[2], a[3]);
	if (er_is(name, er_s("method_set"))) er_host_method_set(p[0], a[1]);
	if (er_is(name, er_s("path_set"))) er_host_path_set(p[0], a[1]);
	if (er_is(name, er_s("hash"))) er_host_hash((int)a[0], p[1], a[2], p[3], a[4]);
	if (er_is(name, er_s("hmac"))) er_host_hmac((int)a[0], p[1], a[2], p[3], a[4], p[5], a[6]);
	return ER_UNCHANGED;
}

static int er_transform(er_str body) {
	out = (er_str){0};
	er_str verb = text("do");
	if (er_is(verb, er_s("request"))) return do_request();
	if (er_is(verb, er_s("digest"))) return do_digest();
	if (er_is(verb, er_s("attempt"))) return answer("returned", er_attempt_at());
	if (er_is(verb, er_s("init"))) return do_init();
	if (er_is(verb, er_s("numbers"))) return do_numbers();
	return probe_transform(body);
}
