/* edgerelay.h: a plugin in C for edgerelay, ABI v1. Include it in one file of
 * the module and define
 *
 *     static int er_transform(er_str body);    body: {"id","event","created_at","data"}
 *
 * which returns ER_UNCHANGED, er_deliver(json), er_deliver_raw(type, bytes),
 * er_drop(reason) or er_fail(reason). It needs no libc:
 *
 *     clang --target=wasm32 -mbulk-memory -nostdlib -Os -Wl,--no-entry,--stack-first,--strip-debug -o plugin.wasm plugin.c
 *
 * Body and config are canonical JSON: no white space, and one string has one
 * form, so that equal strings are equal bytes. Every er_str that the host or
 * er_alloc gives lives until er_transform returns. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

typedef struct { const char *at; size_t len; } er_str; /* bytes without a NUL; at NULL: absent */
enum { ER_UNCHANGED, ER_OUTPUT, ER_DROP, ER_ERROR };
enum { ER_DEBUG, ER_INFO, ER_WARN, ER_FAULT }; /* er_log's levels */

#define ER_IMPORT(name) __attribute__((import_module("edgerelay"), import_name(#name))) extern
#define ER_EXPORT(name) __attribute__((export_name(#name)))
ER_IMPORT(input) int er_host_input(char *, size_t);
ER_IMPORT(output) void er_host_output(const char *, size_t);
ER_IMPORT(config) int er_host_config(const char *, size_t, char *, size_t);
ER_IMPORT(meta) int er_host_meta(const char *, size_t, char *, size_t);
ER_IMPORT(header_get) int er_host_header_get(const char *, size_t, char *, size_t);
ER_IMPORT(header_set) int er_host_header_set(const char *, size_t, const char *, size_t);
ER_IMPORT(log) void er_host_log(int, const char *, size_t);
ER_IMPORT(fail) void er_host_fail(const char *, size_t);
ER_IMPORT(output_raw) int er_host_output_raw(const char *, size_t, const char *, size_t);
ER_IMPORT(method_set) int er_host_method_set(const char *, size_t);
ER_IMPORT(path_set) int er_host_path_set(const char *, size_t);
ER_IMPORT(hash) int er_host_hash(int, const char *, size_t, char *, size_t);
ER_IMPORT(hmac) int er_host_hmac(int, const char *, size_t, const char *, size_t, char *, size_t);
/* The time of this attempt in Unix milliseconds. It changes with every retry. */
ER_IMPORT(attempt_at) int64_t er_attempt_at(void);

static inline er_str er_s(const char *s) { size_t n = 0; while (s[n]) n++; return (er_str){s, n}; }
static inline bool er_is(er_str a, er_str b) {
	size_t i = 0;
	while (i < a.len && i < b.len && a.at[i] == b.at[i]) i++;
	return a.at && b.at && i == a.len && i == b.len;
}

static inline int er_deliver(er_str json) { er_host_output(json.at, json.len); return ER_OUTPUT; }
static inline int er_drop(er_str reason) { er_host_fail(reason.at, reason.len); return ER_DROP; }
static inline int er_fail(er_str reason) { er_host_fail(reason.at, reason.len); return ER_ERROR; }
static inline void er_log(int level, er_str s) { er_host_log(level, s.at, s.len); }
static inline bool er_header_set(er_str name, er_str value) { return !er_host_header_set(name.at, name.len, value.at, value.len); }
/* Delivers any bytes with a Content-Type such as application/xml. Only the last plugin of a chain may do so. */
static inline int er_deliver_raw(er_str type, er_str bytes) {
	if (!er_host_output_raw(type.at, type.len, bytes.at, bytes.len)) return ER_OUTPUT;
	return er_fail(er_s("the content type is not a media type, such as application/xml"));
}
/* GET, POST, PUT, PATCH or DELETE; and what is added to the webhook's URL, such as /orders/4711. false: refused. */
static inline bool er_method_set(er_str method) { return !er_host_method_set(method.at, method.len); }
static inline bool er_path_set(er_str path) { return !er_host_path_set(path.at, path.len); }

/* er_alloc gives n bytes; nothing need be freed. Without memory the call ends as an error. */
#ifdef __wasi__
#include <stdlib.h>
static inline void *er_take(size_t n) { return malloc(n); }
#else
extern char __heap_base;
static char *er_top;
static inline void *er_take(size_t n) {
	size_t at = (size_t)(er_top ? er_top : &__heap_base) + 15 & ~(size_t)15, have = __builtin_wasm_memory_size(0) << 16;
	if (n > SIZE_MAX - 65535 - at) return NULL;
	if (at + n > have && __builtin_wasm_memory_grow(0, (at + n - have + 65535) >> 16) == SIZE_MAX) return NULL;
	er_top = (char *)at + n;
	return (char *)at;
}
#endif
static inline char *er_alloc(size_t n) {
	char *p = er_take(n);
	if (!p) { er_fail(er_s("out of memory")); __builtin_trap(); }
	return p;
}

/* Both return 32 bytes. */
static inline er_str er_sha256(er_str data) {
	char *p = er_alloc(32);
	return (er_str){p, (size_t)er_host_hash(256, data.at, data.len, p, 32)};
}
static inline er_str er_hmac_sha256(er_str key, er_str data) {
	char *p = er_alloc(32);
	return (er_str){p, (size_t)er_host_hmac(256, key.at, key.len, data.at, data.len, p, 32)};
}

static inline er_str er_read(int (*get)(const char *, size_t, char *, size_t), er_str key) {
	for (size_t cap = 256;;) { /* once more at most: what the host answers stays */
		char *p = er_alloc(cap);
		int len = get(key.at, key.len, p, cap);
		if (len < 0) return (er_str){0};
		if ((size_t)len <= cap) return (er_str){p, (size_t)len};
		cap = (size_t)len;
	}
}
/* A top-level key of the config, as JSON; all of it for "". The other two give plain text. */
static inline er_str er_config(const char *key) { return er_read(er_host_config, er_s(key)); }
/* Keys: event.id event.type event.created_at webhook.id webhook.name store plugin.version.
 * event.ordering_key, event.customer and event.channels (with commas between them) are empty if the event has none. */
static inline er_str er_meta(const char *key) { return er_read(er_host_meta, er_s(key)); }
static inline er_str er_header(const char *name) { return er_read(er_host_header_get, er_s(name)); }

/* er_next takes the next member of an object, or element of an array (without
 * a key), off *rest, which begins as the whole; false at its end. Both are as
 * written: strings in their quotes, escapes as they are. */
static inline er_str er_token(er_str *rest) {
	size_t i = 0, depth = 0;
	for (; i < rest->len; i++) {
		char c = rest->at[i];
		if (c == '"') { for (i++; i < rest->len && rest->at[i] != '"'; i++) if (rest->at[i] == '\\') i++; }
		else if (c == '{' || c == '[') depth++;
		else if (!depth && (c == ',' || c == ':' || c == '}' || c == ']')) break;
		else if (c == '}' || c == ']') depth--;
	}
	er_str token = {rest->at, i < rest->len ? i : rest->len};
	*rest = (er_str){rest->at + token.len, rest->len - token.len};
	return token;
}
static inline bool er_next(er_str *rest, er_str *key, er_str *value) {
	if (!rest->len || (*rest->at != '{' && *rest->at != '[' && *rest->at != ',')) return false;
	*rest = (er_str){rest->at + 1, rest->len - 1};
	*key = (er_str){0};
	*value = er_token(rest);
	if (rest->len && *rest->at == ':') {
		*rest = (er_str){rest->at + 1, rest->len - 1};
		*key = *value, *value = er_token(rest);
	}
	return value->len > 0;
}
/* er_get is the value of an object's member, absent where there is none. */
static inline er_str er_get(er_str object, const char *name) {
	for (er_str key, value; er_next(&object, &key, &value);)
		if (key.len > 1 && er_is((er_str){key.at + 1, key.len - 2}, er_s(name))) return value;
	return (er_str){0};
}
/* er_splice is whole with part, which lies within it, replaced. */
static inline er_str er_splice(er_str whole, er_str part, er_str by) {
	size_t head = (size_t)(part.at - whole.at), tail = head + part.len;
	char *p = er_alloc(whole.len - part.len + by.len);
	__builtin_memcpy(p, whole.at, head);
	__builtin_memcpy(p + head, by.at, by.len);
	__builtin_memcpy(p + head + by.len, whole.at + tail, whole.len - tail);
	return (er_str){p, whole.len - part.len + by.len};
}

static int er_transform(er_str body);
ER_EXPORT(edgerelay_abi_v1) void er_abi(void) {}
ER_EXPORT(transform) int er_export_transform(size_t len) {
#ifndef __wasi__
	er_top = NULL;
#endif
	char *p = er_alloc(len);
	return er_transform((er_str){p, (size_t)er_host_input(p, len)});
}
