// Everything that depends on the internals of QuickJS-ng: mainly an allocator, and a reader and a writer of JSON.
// ../cc compiles this file in place of quickjs.c, which it includes unchanged. ../DESIGN.md has the invariants.

#include "quickjs.h"

_Static_assert(QJS_VERSION_MAJOR == 0 && QJS_VERSION_MINOR == 18 && QJS_VERSION_PATCH == 0,
               "QuickJS has changed: follow the steps of an upgrade in DESIGN.md");

// Hooks. A hooked function js_f is defined as original_f, and QuickJS calls hooked_f instead. The macros tell the
// definition from a call by the first word in the parentheses, which is a type or a variable.
#define HOOK(name, ...) HOOK_NAME(name, HOOK_##__VA_ARGS__)(__VA_ARGS__)
#define HOOK_NAME(...) HOOK_JOIN(__VA_ARGS__)
#define HOOK_JOIN(name, prefix, ...) prefix##name
#define HOOK_JSRuntime original_,
#define HOOK_JSContext original_,
#define HOOK_rt hooked_,
#define HOOK_ctx hooked_,

struct JSBigInt;
static inline void *hooked_malloc(JSRuntime *rt, size_t size);
static inline void hooked_free(JSRuntime *rt, void *block);
static inline size_t hooked_size(JSRuntime *rt, const void *block);
static void *hooked_realloc(JSRuntime *rt, void *block, size_t size);
static int hooked_compare(JSContext *ctx, const struct JSBigInt *a, double b);
static JSValue js_bytecode_autoinit(JSContext *ctx, JSObject *p, JSAtom atom, void *opaque); // only used by address

#define js_arena_malloc(...) HOOK(malloc, __VA_ARGS__)
#define js_arena_free(...) HOOK(free, __VA_ARGS__)
#define js_arena_usable_size(...) HOOK(size, __VA_ARGS__)
#define js_arena_realloc(...) HOOK(realloc, __VA_ARGS__)
#define js_bigint_float64_cmp(...) HOOK(compare, __VA_ARGS__)
#define js_bytecode_autoinit(...) HOOK(autoinit, __VA_ARGS__)
#include "quickjs.c"
#undef js_bytecode_autoinit

// A hook that QuickJS no longer calls, or a function that it no longer has, fails the build.
#pragma clang diagnostic error "-Wunused-function"
#pragma clang diagnostic error "-Wimplicit-function-declaration"
#pragma clang diagnostic error "-Wincompatible-pointer-types"
#pragma clang diagnostic error "-Wint-conversion"

#define ALWAYS_INLINE inline __attribute__((always_inline))

__attribute__((import_module("edgerelay"), import_name("fail"))) void host_fail(const char *reason, size_t length);

// Ends the call with a crash. A script could catch an exception, and continue with a part of its event.
_Noreturn no_inline void out_of_memory(void) {
    static const char reason[] = "InternalError: out of memory";
    host_fail(reason, sizeof reason - 1);
    __builtin_trap();
}

static ALWAYS_INLINE void *allocated(void *block) {
    if (!block) out_of_memory();
    return block;
}

static ALWAYS_INLINE JSValue created(JSValue value) {
    if (JS_IsException(value)) out_of_memory();
    return value;
}

typedef const uint8_t *Text;

// Copies n bytes, and may write up to seven more. memcpy leaves WebAssembly, so it only pays for many bytes.
static ALWAYS_INLINE void copy_words(uint8_t *to, Text from, size_t n) {
    if (n > 64) return (void)memcpy(to, from, n);
#pragma clang loop unroll(disable)
    for (size_t i = 0; i < n; i += 8) put_u64(to + i, get_u64(from + i));
}

static JSAtom events_key, data_key;

// QuickJS creates a built-in function at its first use, which would be again in every call. This creates them all,
// and the keys above.
void create_built_ins(JSContext *ctx) {
    events_key = JS_NewAtom(ctx, "events");
    data_key = JS_NewAtom(ctx, "data");

    struct list_head *link;
    list_for_each(link, &ctx->rt->gc_obj_list) { // new objects are added at the end
        JSObject *object = list_entry(link, JSObject, header.link);
        for (int i = 0; JS_GC_TYPE(object) == JS_GC_OBJ_TYPE_JS_OBJECT && i < object->shape->prop_count; i++) {
            JSShapeProperty *p = &get_shape_prop(object->shape)[i];
            if ((p->flags & JS_PROP_TMASK) == JS_PROP_AUTOINIT &&
                js_autoinit_get_id(&object->prop[i]) == JS_AUTOINIT_ID_PROP)
                JS_AutoInitProperty(ctx, object, p->atom, &object->prop[i], p);
        }
    }
}

// Date.prototype.toISOString. That of QuickJS takes as long as the rest of a small call, because it uses snprintf.
JSValue date_to_iso_string(JSContext *ctx, JSValueConst this, int argc, JSValueConst *argv) {
    double fields[9]; // the year, the month from 0, and so on
    int valid = get_date_fields(ctx, this, fields, false, false);
    if (valid < 0) return JS_EXCEPTION;
    if (!valid || fields[0] < 0 || fields[0] > 9999) return get_date_string(ctx, this, argc, argv, 0x23);
    char text[] = "0000-00-00T00:00:00.000Z";
    const uint8_t last_digits[] = {3, 6, 9, 12, 15, 18, 22};
    for (int i = 0; i < countof(last_digits); i++)
        for (int n = fields[i] + (i == 1), at = last_digits[i]; n > 0; n /= 10) text[at--] += n % 10;
    return js_new_string8_len(ctx, text, sizeof text - 1);
}

// QuickJS ignores the sign when it compares a negative BigInt with a negative number of another magnitude.
static int hooked_compare(JSContext *ctx, const JSBigInt *a, double b) {
    if (!js_bigint_sign(a) || !(b < 0)) return original_compare(ctx, a, b);
    JSBigInt *positive = allocated(js_bigint_neg(ctx, a));
    int order = -original_compare(ctx, positive, -b);
    js_free(ctx, positive);
    return order;
}

// The allocator. Blocks lie side by side in a region until it is full. Then QuickJS's own allocator takes over.

enum { IN_REGION = 0xfe, LARGEST_REUSED = 512, LARGEST_IN_REGION = 16 << 10 };
_Static_assert(JS_ARENA_BLOCK_SIZE_COUNT < IN_REGION && JS_ARENA_ALIGN == 8, "the header of a block has changed");

static struct {
    uint8_t *next, *end;
    void *unused[LARGEST_REUSED / 8 + 1]; // lists of freed blocks, by size
} region;

// Starts a new region. The gaps in the previous one are not filled any more.
void start_region(size_t size) {
    memset(&region, 0, sizeof region);
    region.next = allocated(malloc(size));
    region.end = region.next + size;
}

// A block in a region has IN_REGION in block_size_idx, and its size in block_idx.
static ALWAYS_INLINE JSMallocBlockHeader *header(const void *block) { return (JSMallocBlockHeader *)block - 1; }

static ALWAYS_INLINE void *hooked_malloc(JSRuntime *rt, size_t size) {
    if (size - 1 >= LARGEST_IN_REGION) return original_malloc(rt, size);
    size = (size + 7) & ~7;
    void **block;
    if (size <= LARGEST_REUSED && (block = region.unused[size / 8])) {
        region.unused[size / 8] = *block;
        return block;
    }
    if (region.end - region.next < size + sizeof(JSMallocBlockHeader)) return original_malloc(rt, size);
    JSMallocBlockHeader *start = (JSMallocBlockHeader *)region.next;
    *start = (JSMallocBlockHeader){.u.block_idx = size, .block_size_idx = IN_REGION};
    region.next = start->user_data + size;
    return start->user_data;
}

static ALWAYS_INLINE void hooked_free(JSRuntime *rt, void *block) {
    if (!block || header(block)->block_size_idx != IN_REGION) return original_free(rt, block);
    size_t size = header(block)->u.block_idx;
    if (size > LARGEST_REUSED) return;
    *(void **)block = region.unused[size / 8];
    region.unused[size / 8] = block;
}

static ALWAYS_INLINE size_t hooked_size(JSRuntime *rt, const void *block) {
    return block && header(block)->block_size_idx == IN_REGION ? header(block)->u.block_idx : original_size(rt, block);
}

static void *hooked_realloc(JSRuntime *rt, void *block, size_t size) {
    JSMallocBlockHeader *old = header(block);
    if (old->block_size_idx != IN_REGION) return original_realloc(rt, block, size);
    if (size <= old->u.block_idx) return block;
    // A large block that grows would leave a gap at every step.
    void *moved = size > LARGEST_REUSED ? original_malloc(rt, size) : hooked_malloc(rt, size);
    if (!moved) return NULL;
    header(moved)->gc_obj_type = old->gc_obj_type;
    header(moved)->mark = old->mark;
    header(moved)->ref_count = old->ref_count;
    copy_words(moved, block, old->u.block_idx);
    hooked_free(rt, block);
    return moved;
}

// Scanning canonical JSON, eight bytes at a time. The functions read up to seven bytes beyond a text.

#define EACH_BYTE(c) (0x0101010101010101ull * (c))

// These return a word in which the lowest bit that is set belongs to the first such byte.
static ALWAYS_INLINE uint64_t below(uint64_t word, uint8_t c) { return (word - EACH_BYTE(c)) & ~word & EACH_BYTE(128); }
static ALWAYS_INLINE uint64_t not_ascii(uint64_t word) { return word & EACH_BYTE(128); }
static ALWAYS_INLINE uint64_t quote_or_backslash(uint64_t word) {
    uint64_t borrowed = ((word ^ EACH_BYTE('"')) - EACH_BYTE(1)) | ((word ^ EACH_BYTE('\\')) - EACH_BYTE(1));
    return borrowed & ~word & EACH_BYTE(128);
}

static ALWAYS_INLINE int first_byte(uint64_t found) { return __builtin_ctzll(found) / 8; }

// Returns the end of the ASCII characters without escapes at the start of a string's content.
static ALWAYS_INLINE Text plain_end(Text at) {
    for (;; at += 8) {
        uint64_t word = get_u64(at), found = quote_or_backslash(word) | not_ascii(word);
        if (found) return at + first_byte(found);
    }
}

// Returns the closing quote of the string in whose content at is.
static ALWAYS_INLINE Text closing_quote(Text at) {
    for (;;) {
        uint64_t found = quote_or_backslash(get_u64(at));
        if (!found) at += 8;
        else if (*(at += first_byte(found)) == '"') return at;
        else at += 2;
    }
}

static ALWAYS_INLINE Text digits_end(Text at) {
    while (is_digit(*at) || *at == '.' || *at == '-') at++;
    return at;
}

// Reports whether a double may lack some digits of the number whose part before any exponent is start to end.
static ALWAYS_INLINE bool is_long(Text start, Text end) { return end - start > 15 || (*end | 32) == 'e'; }

// The host's outline of the event: the offsets of some arrays and objects, ascending by start. None of them has a
// number that a double can't represent. An older host has no outline.
typedef struct {
    uint32_t start, end;
} Span;

static struct {
    Text event;
    const Span *spans;
    size_t count;
} outline;

// Returns the span of an array or object, or NULL if the outline lacks it.
static no_inline const Span *find_span(Text at) {
    uint32_t start = (uintptr_t)at - (uintptr_t)outline.event;
    for (size_t low = 0, high = outline.count; low < high;) {
        size_t middle = (low + high) / 2;
        const Span *span = &outline.spans[middle];
        if (span->start == start) return span;
        if (span->start < start) low = middle + 1;
        else high = middle;
    }
    return NULL;
}

// Returns the end of the value of an object's member, by reading all of it.
static Text scanned_end(Text at, bool *has_long_number) {
    for (int depth = 0;;) {
        uint8_t c = *at++;
        if (c == '"') {
            at = closing_quote(at) + 1;
            at += *at == ':';
        } else if (c == ',') {
            if (depth == 0) return at - 1;
        } else if (is_digit(c)) {
            Text start = at - 1;
            at = digits_end(at);
            if (is_long(start, at)) *has_long_number = true;
        } else if ((c | 32) == '{') { // also [
            depth++;
        } else if ((c | 32) == '}' && depth-- == 0) {
            return at - 1;
        }
    }
}

// Returns the end of the value of an object's member.
static ALWAYS_INLINE Text value_end(Text at, bool *has_long_number) {
    if (*at == '"') return closing_quote(at + 1) + 1;
    if (*at == 'n' || *at == 't') return at + 4;
    if (*at == 'f') return at + 5;

    const Span *span = (*at | 32) == '{' ? find_span(at) : NULL;
    return span ? outline.event + span->end : scanned_end(at, has_long_number);
}

// Long numbers. A whole number beyond 2^53 becomes a BigInt. Other digits beyond those of a double matter only if they
// don't come from a double. Then the number is an object that can be used like one, and keeps its digits.

typedef struct {
    enum { DOUBLE, BIG_INT, NUMBER_OBJECT } type;
    double value; // not set for BIG_INT
    Text start, digits_end, end; // the digits to keep are start to digits_end
} LongNumber;

// Returns the number of significant digits of a number, and stores as many as fit.
static size_t significant_digits(Text at, Text end, uint8_t digits[JS_DTOA_MAX_DIGITS]) {
    size_t count = 0, significant = 0;
    for (; at < end && (*at | 32) != 'e'; at++) {
        if (!is_digit(*at) || (*at == '0' && count == 0)) continue;
        if (count < JS_DTOA_MAX_DIGITS) digits[count] = *at;
        count++;
        if (*at != '0') significant = count;
    }
    return significant;
}

// Reports whether a double has these significant digits in one of js_dtoa's formats.
static bool has_digits(double value, int format, Text digits, size_t count) {
    JSDTOATempMem memory;
    uint8_t text[2 * JS_DTOA_MAX_DIGITS], own[JS_DTOA_MAX_DIGITS];
    int length = js_dtoa((char *)text, value, 10, count, format | JS_DTOA_EXP_ENABLED, &memory);
    return significant_digits(text, text + length, own) == count && memcmp(own, digits, count) == 0;
}

static LongNumber scan_long_number(Text start) {
    Text first = start + (*start == '-'), point = first, zeros_end, end = digits_end(start);
    if ((*end | 32) == 'e') end = digits_end(end + 1 + (end[1] == '+'));
    while (is_digit(*point)) point++;
    for (zeros_end = point + (*point == '.'); zeros_end < end && *zeros_end == '0';) zeros_end++;
    if (zeros_end == end && (point - first > 16 || (point - first == 16 && memcmp(first, "9007199254740992", 16) > 0)))
        return (LongNumber){BIG_INT, 0, start, point, end};

    JSATODTempMem memory;
    double value = js_atod((const char *)start, NULL, 10, 0, &memory);
    uint8_t digits[JS_DTOA_MAX_DIGITS];
    size_t count = significant_digits(start, end, digits);
    bool from_double = count == 0 || (count <= 100 && (has_digits(value, JS_DTOA_FORMAT_FIXED, digits, count) ||
                                                       has_digits(value, JS_DTOA_FORMAT_FREE, digits, count)));
    return (LongNumber){from_double ? DOUBLE : NUMBER_OBJECT, value, start, end, end};
}

// JSON.rawJSON for a valid text, which it frees.
static JSValue raw_json(JSContext *ctx, JSValue text) {
    if (JS_IsException(text)) return text;
    JSValue raw = created(JS_NewObjectProtoClass(ctx, JS_NULL, JS_CLASS_RAWJSON));
    if (JS_DefinePropertyValue(ctx, raw, JS_ATOM_rawJSON, text, JS_PROP_ENUMERABLE) < 0) out_of_memory();
    JS_PreventExtensions(ctx, raw);
    return raw;
}

// BigInt.prototype.toJSON.
JSValue big_int_to_json(JSContext *ctx, JSValueConst this, int argc, JSValueConst *argv) {
    JSValue value = js_thisBigIntValue(ctx, this);
    return JS_IsException(value) ? value : raw_json(ctx, JS_ToStringFree(ctx, value));
}

// toJSON or toString of a NUMBER_OBJECT. data has its digits and its double.
static JSValue number_method(JSContext *ctx, JSValueConst this, int argc, JSValueConst *argv, int name,
                             JSValueConst *data) {
    if (name == JS_ATOM_toJSON) return raw_json(ctx, js_dup(data[0]));
    if (argc == 0 || JS_IsUndefined(argv[0]) || JS_IsStrictEqual(ctx, argv[0], js_int32(10))) return js_dup(data[0]);
    return js_number_toString(ctx, data[1], argc, argv, 0);
}

static JSValue long_number_value(JSContext *ctx, LongNumber n) {
    if (n.type == DOUBLE) return js_number(n.value);
    JSValue digits = created(js_new_string8_len(ctx, (const char *)n.start, n.digits_end - n.start));
    if (n.type == BIG_INT) return JS_StringToBigInt(ctx, digits);
    JSValue data[] = {digits, js_float64(n.value)}, number = created(JS_ToObject(ctx, data[1]));
    const JSAtom names[] = {JS_ATOM_toJSON, JS_ATOM_toString};
    for (int i = 0; i < countof(names); i++) {
        JSValue method = created(JS_NewCFunctionData(ctx, number_method, 0, names[i], countof(data), data));
        if (JS_DefinePropertyValue(ctx, number, names[i], method, JS_PROP_WRITABLE | JS_PROP_CONFIGURABLE) < 0)
            out_of_memory();
    }
    JS_FreeValue(ctx, digits);
    return number;
}

// Returns the value of a number in JSON's syntax, which a NUL follows. It throws if a BigInt is too large.
JSValue read_exact_number(JSContext *ctx, Text text) { return long_number_value(ctx, scan_long_number(text)); }

// The reader. It never runs JavaScript and never throws.

// A member of an object that is still text: "key":value. It is an autoinit property, which QuickJS fills at the first
// access. It shares its kind with a few built-in functions, whose opaque pointers are small numbers.
typedef struct {
    Text key, value, end;
    int depth;
    bool has_long_number;
} LazyMember;

static bool is_lazy_member(void *opaque) { return (uintptr_t)opaque > 255; }

// Members of objects above this depth are lazy, except in arrays. Without an outline, each level scans the text again.
enum { LAZY_DEPTH = 4 };

// A shorter value is read whole. So is a deeper object, an item, unless it is large: see is_large_item.
enum { MIN_LAZY_BYTES = 128 };

// An object with lazy members needs several times the usual memory, because it can't share its shape. So a call has a
// limited number of them. These are the numbers that are left.
static int lazy_members_left = 1024, lazy_item_members_left = 1024;

// A copy of the last large item's shape, or NULL. All its members are lazy.
static JSShape *item_shape;

// Shapes of recent objects, by their first key. The next object with this key probably has the same keys.
static JSShape *recent_shapes[16];
enum { MAX_GUESSED_KEYS = 64 };

static JSValue read_value(JSContext *ctx, Text *at, int depth);

static no_inline JSValue read_escaped_string(JSContext *ctx, Text at, Text end) {
    StringBuffer buffer;
    string_buffer_init(ctx, &buffer, end - at);
    while (at < end) {
        uint32_t c = *at++;
        if (c >= 128) {
            c = utf8_decode(at - 1, &at);
        } else if (c == '\\' && *at == 'u') {
            c = from_hex(at[1]) << 12 | from_hex(at[2]) << 8 | from_hex(at[3]) << 4 | from_hex(at[4]);
            at += 5;
        } else if (c == '\\') {
            c = *at++;
            c = c == 'n' ? '\n' : c == 't' ? '\t' : c == 'r' ? '\r' : c == 'b' ? '\b' : c == 'f' ? '\f' : c;
        }
        string_buffer_putc(&buffer, c);
    }
    return created(string_buffer_end(&buffer));
}

static JSValue read_string(JSContext *ctx, Text *at) {
    Text start = *at + 1, end = plain_end(start);
    if (*end != '"') {
        *at = (end = closing_quote(end)) + 1;
        if (memchr(start, '\\', end - start)) return read_escaped_string(ctx, start, end);
        return created(JS_NewStringLen(ctx, (const char *)start, end - start));
    }
    *at = end + 1;
    size_t length = end - start;
    JSString *string = allocated(js_alloc_string_rt(ctx->rt, length, false));
    _Static_assert(sizeof *string % 8 == 0, "the last word must fit into the block");
    uint8_t *characters = (uint8_t *)(string + 1);
    copy_words(characters, start, length);
    characters[length] = 0;
    return JS_MKPTR(JS_TAG_STRING, string);
}

// Reads a key and its colon.
static JSAtom read_key(JSContext *ctx, Text *at) {
    JSAtom key = JS_NewAtomStr(ctx, JS_VALUE_GET_STRING(read_string(ctx, at)));
    if (key == JS_ATOM_NULL) out_of_memory();
    ++*at;
    return key;
}

// Moves past the bracket or comma before a member, its key and its colon, if it has the given key.
static ALWAYS_INLINE bool skip_key(JSRuntime *rt, Text *at, JSAtom key) {
    if (**at == '}' || __JS_AtomIsTaggedInt(key)) return false;
    JSString *name = rt->atom_array[key];
    Text start = *at + 2, end = plain_end(start);
    if (name->is_wide_char || end - start != name->len || *end != '"') return false;
    for (int i = 0; i < name->len; i += 8) {
        uint64_t difference = get_u64(start + i) ^ get_u64(str8(name) + i);
        if (difference && i + first_byte(difference) < name->len) return false;
    }
    *at = end + 2;
    return true;
}

// Adds a member and frees its key. Canonical JSON has no key twice.
static JSProperty *add_member(JSContext *ctx, JSValueConst object, JSAtom key, int flags) {
    JSProperty *member = allocated(add_property(ctx, JS_VALUE_GET_OBJ(object), key, JS_PROP_C_W_E | flags));
    JS_FreeAtom(ctx, key);
    return member;
}

// Makes a property lazy, and moves past its value. key is the opening quote of its key.
static ALWAYS_INLINE void postpone(JSContext *ctx, JSProperty *member, LazyMember *lazy, Text key, Text *at,
                                   int depth) {
    *lazy = (LazyMember){.key = key, .value = *at, .depth = depth};
    lazy->end = value_end(*at, &lazy->has_long_number);
    *at = lazy->end;

    member->u.init.realm_and_id = (uintptr_t)JS_DupContext(ctx) | JS_AUTOINIT_ID_BYTECODE;
    member->u.init.opaque = lazy;
}

// Reads an object, with at most *left lazy members.
static no_inline JSValue read_lazy_object(JSContext *ctx, Text *at, int depth, int *left) {
    int room = depth == 1 ? 32 : 16; // the event's data has the most members
    JSObject *prototype = JS_VALUE_GET_OBJ(ctx->class_proto[JS_CLASS_OBJECT]);
    JSShape *shape = allocated(js_new_shape_nohash(ctx, prototype, room, room));
    JSValue object = created(JS_NewObjectFromShape(ctx, shape, JS_CLASS_OBJECT, NULL));
    while (*(*at)++ != '}') {
        Text start = *at;
        JSAtom key = read_key(ctx, at);
        bool is_data = depth == 0 && **at == '{'; // nearly every script uses the event's data
        if (is_data || *left == 0) {
            JSValue value = read_value(ctx, at, depth + 1);
            add_member(ctx, object, key, 0)->u.value = value;
            continue;
        }
        --*left;
        LazyMember *lazy = allocated(js_malloc_rt(ctx->rt, sizeof *lazy));
        postpone(ctx, add_member(ctx, object, key, JS_PROP_AUTOINIT), lazy, start, at, depth + 1);
    }
    return object;
}

// Reads an item that has the keys of item_shape. For any other, it returns undefined and doesn't move.
static no_inline JSValue read_similar_item(JSContext *ctx, Text *at) {
    int count = item_shape->prop_count, n = 0;
    LazyMember *lazy = allocated(js_malloc_rt(ctx->rt, count * sizeof *lazy));
    JSProperty members[count];

    Text next = *at;
    for (; n < count; n++) {
        Text key = next + 1;
        if (!skip_key(ctx->rt, &next, get_shape_prop(item_shape)[n].atom)) break;
        postpone(ctx, &members[n], &lazy[n], key, &next, LAZY_DEPTH);
    }

    if (n < count || *next != '}') {
        while (n > 0) js_autoinit_free(ctx->rt, &members[--n]);
        js_free_rt(ctx->rt, lazy);
        return JS_UNDEFINED;
    }

    *at = next + 1;
    lazy_item_members_left -= count;
    return created(JS_NewObjectFromShape(ctx, allocated(js_clone_shape(ctx, item_shape)), JS_CLASS_OBJECT, members));
}

static no_inline JSValue read_large_item(JSContext *ctx, Text *at) {
    JSValue item = item_shape ? read_similar_item(ctx, at) : JS_UNDEFINED;
    if (!JS_IsUndefined(item)) return item;

    item = read_lazy_object(ctx, at, LAZY_DEPTH, &lazy_item_members_left);
    JSShape *shape = JS_VALUE_GET_OBJ(item)->shape;
    if (shape->prop_count <= MAX_GUESSED_KEYS) { // so all are lazy: see is_large_item
        js_free_shape_null(ctx->rt, item_shape);
        item_shape = allocated(js_clone_shape(ctx, shape));
    }
    return item;
}

// Reports whether lazy members pay for an item. They do if the outline has a value in it, which can then be skipped.
static ALWAYS_INLINE bool is_large_item(Text at) {
    const Span *span = lazy_item_members_left >= MAX_GUESSED_KEYS ? find_span(at) : NULL;
    if (!span || span->end - span->start < MIN_LAZY_BYTES) return false;

    const Span *next = span + 1;
    return next < outline.spans + outline.count && next->start < span->end;
}

static JSValue js_bytecode_autoinit(JSContext *ctx, JSObject *p, JSAtom atom, void *opaque) {
    if (!is_lazy_member(opaque)) return original_autoinit(ctx, p, atom, opaque);
    LazyMember *lazy = opaque;
    Text at = lazy->value;
    return read_value(ctx, &at, lazy->end - at < MIN_LAZY_BYTES ? LAZY_DEPTH : lazy->depth);
}

static no_inline JSValue read_object(JSContext *ctx, Text *at) {
    JSShape **recent = &recent_shapes[((*at)[2] + 3 * (*at)[3] + 5 * (*at)[4]) % countof(recent_shapes)];
    JSShape *guess = *recent ? js_dup_shape(*recent) : NULL;
    int guessed = guess ? guess->prop_count : 0, n = 0;
    JSProperty members[guessed + 1];
    while (n < guessed && skip_key(ctx->rt, at, get_shape_prop(guess)[n].atom))
        members[n++].u.value = read_value(ctx, at, LAZY_DEPTH);
    if (n == guessed && **at == '}') {
        ++*at;
        return created(JS_NewObjectFromShape(ctx, guess, JS_CLASS_OBJECT, members));
    }
    JSValue object = created(JS_NewObject(ctx));
    for (int i = 0; i < n; i++)
        *add_member(ctx, object, JS_DupAtom(ctx, get_shape_prop(guess)[i].atom), 0) = members[i];
    js_free_shape_null(ctx->rt, guess);
    while (*(*at)++ != '}') {
        JSAtom key = read_key(ctx, at);
        JSValue value = read_value(ctx, at, LAZY_DEPTH);
        add_member(ctx, object, key, 0)->u.value = value;
    }
    JSShape *shape = JS_VALUE_GET_OBJ(object)->shape;
    if (shape->is_hashed && shape->prop_count <= MAX_GUESSED_KEYS) { // QuickJS never changes a shared, hashed shape
        js_dup_shape(shape);
        js_free_shape_null(ctx->rt, *recent);
        *recent = shape;
    }
    return object;
}

static no_inline JSValue read_array(JSContext *ctx, Text *at) {
    JSValue array = created(JS_NewArray(ctx));
    if ((*at)[1] == ']') ++*at;
    while (*(*at)++ != ']') {
        JSValue item = read_value(ctx, at, LAZY_DEPTH);
        if (add_fast_array_element(ctx, JS_VALUE_GET_OBJ(array), item, 0) < 0) out_of_memory();
    }
    return array;
}

static no_inline JSValue read_long_number(JSContext *ctx, Text *at) {
    LongNumber number = scan_long_number(*at);
    *at = number.end;
    return created(long_number_value(ctx, number));
}

static ALWAYS_INLINE JSValue read_number(JSContext *ctx, Text *at) {
    bool negative = **at == '-';
    Text start = *at + negative, end = start;
    uint64_t digits = 0, scale = 0; // scale is 0 before the decimal point
    for (; is_digit(*end) || *end == '.'; end++) {
        if (*end == '.') scale = 1;
        else digits = digits * 10 + (*end - '0'), scale *= 10;
    }
    if (is_long(start, end)) return read_long_number(ctx, at);
    *at = end;
    int64_t n = negative ? -digits : digits;
    return scale ? js_float64((double)n / (int64_t)scale) : js_int64(n); // both are exact, so it is rounded correctly
}

static JSValue read_value(JSContext *ctx, Text *at, int depth) {
    switch (**at) {
    case '{':
        if ((*at)[1] == '}') return *at += 2, created(JS_NewObject(ctx));
        if (depth < LAZY_DEPTH && lazy_members_left > 0) return read_lazy_object(ctx, at, depth, &lazy_members_left);
        return is_large_item(*at) ? read_large_item(ctx, at) : read_object(ctx, at);
    case '[': return read_array(ctx, at);
    case '"': return read_string(ctx, at);
    case 't': return *at += 4, JS_TRUE;
    case 'f': return *at += 5, JS_FALSE;
    case 'n': return *at += 4, JS_NULL;
    default: return read_number(ctx, at);
    }
}

// Returns the value of canonical JSON, which a NUL follows.
JSValue read_json(JSContext *ctx, Text json) { return read_value(ctx, &json, LAZY_DEPTH); }

// Like read_json, with lazy members. The text and its outline must stay until the end of the call.
JSValue read_event(JSContext *ctx, Text json, const Span *spans, size_t count) {
    outline.event = json;
    outline.spans = spans;
    outline.count = count;
    return read_value(ctx, &json, 0);
}

// The writer. It follows JSON.stringify step by step.

typedef struct {
    JSContext *ctx;
    uint8_t *start, *at, *end;
    JSShape *plain_shape; // the last one that has_plain_shape accepted
    bool too_deep;        // values below MAX_DEPTH were left out
} Writer;

// The objects that are being written, from the innermost one.
typedef struct Parent {
    JSObject *object;
    const struct Parent *parent;
} Parent;

typedef enum { WRITTEN, OMITTED, THROWN } Outcome;

enum { MAX_DEPTH = 512 }; // the host refuses deeper output

static no_inline void grow(Writer *w, size_t more) {
    size_t used = w->at - w->start, size = used + used / 2 + more;
    w->start = allocated(js_realloc_rt(w->ctx->rt, w->start, size));
    w->at = w->start + used;
    w->end = w->start + size;
}

// Makes room for n bytes, and for a number or some punctuation after them.
static ALWAYS_INLINE void reserve(Writer *w, size_t n) {
    if (w->end - w->at < n + 64) grow(w, n + 128);
}

static ALWAYS_INLINE void write_text(Writer *w, Text text, size_t length) {
    reserve(w, length);
    copy_words(w->at, text, length);
    w->at += length;
}

#define WRITE_WORD(w, word) write_text(w, (Text)word "\0\0\0\0\0\0\0", sizeof word - 1) // padded to eight bytes

static const char short_escapes[' '] = {['\b'] = 'b', ['\t'] = 't', ['\n'] = 'n', ['\f'] = 'f', ['\r'] = 'r'};

// Writes the content of any string. There must be room for one byte for each character.
static no_inline void write_escaped(Writer *w, JSString *string) {
    bool wide = string->is_wide_char;
    const void *characters = wide ? (void *)str16(string) : str8(string);
    for (int i = 0, length = string->len; i < length;) {
        uint32_t c = wide ? ((const uint16_t *)characters)[i] : ((Text)characters)[i];
        if (c >= ' ' && c < 128 && c != '"' && c != '\\') {
            *w->at++ = c, i++;
            continue;
        }
        reserve(w, length - i);
        c = string_getc(string, &i);
        if (c < ' ' && short_escapes[c]) {
            *w->at++ = '\\';
            *w->at++ = short_escapes[c];
            continue;
        }
        if (c == '"' || c == '\\') *w->at++ = '\\';
        if (c >= ' ' && !is_surrogate(c)) {
            w->at += utf8_encode(w->at, c);
            continue;
        }
        WRITE_WORD(w, "\\u");
        for (int shift = 12; shift >= 0; shift -= 4) *w->at++ = "0123456789abcdef"[c >> shift & 15];
    }
}

// Writes a string if it is ASCII and needs no escapes, and reports whether it is.
static ALWAYS_INLINE bool write_plain(Writer *w, JSString *string) {
    if (string->is_wide_char) return false;
    Text from = str8(string);
    uint8_t *to = w->at;
    int length = string->len;
    for (int i = 0; i < length; i += 8) {
        uint64_t word = get_u64(from + i), found = quote_or_backslash(word) | below(word, ' ') | not_ascii(word);
        if (found && i + first_byte(found) < length) return false;
        put_u64(to + i, word);
    }
    w->at = to + length;
    return true;
}

static void write_string(Writer *w, JSString *string) {
    reserve(w, string->len);
    *w->at++ = '"';
    if (!write_plain(w, string)) write_escaped(w, string);
    *w->at++ = '"';
}

static no_inline void write_double(Writer *w, double value) {
    if (!isfinite(value)) return WRITE_WORD(w, "null");
    reserve(w, 0);
    double size = fabs(value);
    int64_t scaled = size < 1e9 ? size * 1e4 + 0.5 : 0;
    if (scaled / 1e4 != size) { // otherwise it has at most 13 digits, like a price, and these are its shortest form
        JSDTOATempMem memory;
        w->at += js_dtoa((char *)w->at, value, 10, 0, JS_DTOA_FORMAT_FREE, &memory);
        return;
    }
    if (value < 0) *w->at++ = '-';
    w->at += u32toa((char *)w->at, scaled / 10000);
    uint32_t fraction = scaled % 10000;
    if (fraction) *w->at++ = '.';
    for (; fraction; fraction = fraction % 1000 * 10) *w->at++ = '0' + fraction / 1000;
}

// Reports whether the text of a lazy member is also the JSON of its value, apart from the digits of long numbers. It is
// not if the script has given a toJSON of its own to a type in it.
static bool can_copy(JSContext *ctx, LazyMember *lazy) {
    JSProperty *property;
    if (lazy->has_long_number) {
        JSShapeProperty *found =
            find_own_property(&property, JS_VALUE_GET_OBJ(ctx->class_proto[JS_CLASS_BIG_INT]), JS_ATOM_toJSON);
        if (!found || found->flags & JS_PROP_TMASK || !JS_IsCFunction(ctx, property->u.value, big_int_to_json, 0))
            return false;
    }
    if ((*lazy->value | 32) != '{') return true;
    JSObject *objects = JS_VALUE_GET_OBJ(ctx->class_proto[JS_CLASS_OBJECT]);
    JSObject *arrays = JS_VALUE_GET_OBJ(ctx->class_proto[JS_CLASS_ARRAY]);
    return arrays->shape->proto == objects && !find_own_property(&property, objects, JS_ATOM_toJSON) &&
           !find_own_property(&property, arrays, JS_ATOM_toJSON);
}

// Copies a lazy member. Long numbers get the digits that they would have after reading and writing them.
static void write_lazy(Writer *w, LazyMember *lazy) {
    Text copied = lazy->key;
    for (Text at = lazy->value; lazy->has_long_number && at < lazy->end;) {
        Text start = at++;
        if (*start == '"') {
            at = closing_quote(at) + 1;
        } else if (is_digit(*start) && is_long(start, at = digits_end(at))) {
            LongNumber number = scan_long_number(start); // without its sign
            write_text(w, copied, (number.type == DOUBLE ? start : number.digits_end) - copied);
            if (number.type == DOUBLE) write_double(w, number.value);
            copied = at = number.end;
        }
    }
    write_text(w, copied, lazy->end - copied);
}

static Outcome write_value(Writer *w, JSValue value, JSAtom key, const Parent *parent);

static ALWAYS_INLINE Outcome write_member(Writer *w, JSAtom key, const Parent *parent) {
    JSContext *ctx = w->ctx;
    JSProperty *property;
    JSShapeProperty *found = parent->object->is_exotic ? NULL : find_own_property(&property, parent->object, key);
    int kind = found ? found->flags & JS_PROP_TMASK : -1;
    if (kind == JS_PROP_AUTOINIT && js_autoinit_get_id(property) == JS_AUTOINIT_ID_BYTECODE &&
        is_lazy_member(property->u.init.opaque) && can_copy(ctx, property->u.init.opaque)) {
        write_lazy(w, property->u.init.opaque);
        return WRITTEN;
    }
    if (__JS_AtomIsTaggedInt(key)) {
        *w->at++ = '"';
        w->at += u32toa((char *)w->at, __JS_AtomToUInt32(key));
        *w->at++ = '"';
    } else {
        write_string(w, ctx->rt->atom_array[key]);
    }
    *w->at++ = ':';
    JSValue object = JS_MKPTR(JS_TAG_OBJECT, parent->object);
    return write_value(w, kind == JS_PROP_NORMAL ? js_dup(property->u.value) : JS_GetProperty(ctx, object, key), key,
                       parent);
}

// Reports whether an object's shape has exactly the keys of its JSON, in their order. The writer then keeps a reference
// to the shape until the end of the call, so QuickJS copies the shape if the object changes.
static bool has_plain_shape(Writer *w, JSObject *object) {
    JSShape *shape = object->shape;
    if (object->class_id != JS_CLASS_OBJECT || !shape->is_hashed) return false;
    if (shape == w->plain_shape) return true;
    for (int i = 0; i < shape->prop_count; i++) {
        JSShapeProperty *p = &get_shape_prop(shape)[i];
        uint32_t index;
        if (!(p->flags & JS_PROP_ENUMERABLE) || JS_AtomGetKind(w->ctx, p->atom) != JS_ATOM_KIND_STRING ||
            JS_AtomIsArrayIndex(w->ctx, &index, p->atom))
            return false;
    }
    w->plain_shape = js_dup_shape(shape);
    return true;
}

static Outcome write_members(Writer *w, const Parent *parent) {
    JSObject *object = parent->object;
    JSShapeProperty *plain_keys = get_shape_prop(object->shape);
    uint32_t count = object->shape->prop_count;
    JSPropertyEnum *keys = NULL;
    if (!has_plain_shape(w, object) &&
        JS_GetOwnPropertyNamesInternal(w->ctx, &keys, &count, object, JS_GPN_STRING_MASK | JS_GPN_ENUM_ONLY))
        return THROWN;
    *w->at++ = '{';
    size_t first = w->at - w->start;
    for (uint32_t i = 0; i < count; i++) {
        reserve(w, 0);
        size_t before = w->at - w->start;
        if (before > first) *w->at++ = ',';
        Outcome outcome = write_member(w, keys ? keys[i].atom : plain_keys[i].atom, parent);
        if (outcome == THROWN) return THROWN;
        if (outcome == OMITTED) w->at = w->start + before;
    }
    js_free_prop_enum(w->ctx, keys, count);
    WRITE_WORD(w, "}");
    return WRITTEN;
}

static Outcome write_items(Writer *w, const Parent *parent) {
    JSValue array = JS_MKPTR(JS_TAG_OBJECT, parent->object);
    int64_t length;
    if (js_get_length64(w->ctx, &length, array)) return THROWN;
    *w->at++ = '[';
    for (uint32_t i = 0; i < length; i++) { // the memory is full before i is too large for an atom
        if (i > 0) WRITE_WORD(w, ",");
        Outcome outcome = write_value(w, JS_GetPropertyUint32(w->ctx, array, i), __JS_AtomFromUInt32(i), parent);
        if (outcome == THROWN) return THROWN;
        if (outcome == OMITTED) WRITE_WORD(w, "null");
    }
    WRITE_WORD(w, "]");
    return WRITTEN;
}

static no_inline Outcome write_object(Writer *w, JSValueConst object, const Parent *parent) {
    Parent self = {JS_VALUE_GET_OBJ(object), parent};
    int depth = 0;
    for (; parent; parent = parent->parent, depth++)
        if (parent->object == self.object) return JS_ThrowTypeError(w->ctx, "circular reference"), THROWN;
    if (depth >= MAX_DEPTH) {
        w->too_deep = true;
        WRITE_WORD(w, "[]");
        return WRITTEN;
    }
    int is_array = js_is_array(w->ctx, object);
    reserve(w, 0);
    return is_array < 0 ? THROWN : is_array ? write_items(w, &self) : write_members(w, &self);
}

// Returns the result of a value's toJSON, or the value if it has none. Frees the value.
static JSValue call_to_json(JSContext *ctx, JSValue value, JSAtom key) {
    JSValue function = JS_GetProperty(ctx, value, JS_ATOM_toJSON);
    if (JS_IsException(function)) return function;
    if (!JS_IsFunction(ctx, function)) return JS_FreeValue(ctx, function), value;
    JSValue name = created(JS_AtomToString(ctx, key)), result = JS_CallFree(ctx, function, value, 1, vc(&name));
    JS_FreeValue(ctx, name);
    JS_FreeValue(ctx, value);
    return result;
}

static no_inline Outcome write_raw(Writer *w, JSValueConst raw) {
    JSValue text = JS_GetProperty(w->ctx, raw, JS_ATOM_rawJSON);
    size_t length;
    const char *bytes = allocated((void *)JS_ToCStringLen(w->ctx, &length, text));
    write_text(w, (Text)bytes, length);
    JS_FreeCString(w->ctx, bytes);
    JS_FreeValue(w->ctx, text);
    return WRITTEN;
}

// Writes a value after its toJSON, and frees it.
static Outcome write_converted(Writer *w, JSValue value, const Parent *parent) {
    JSContext *ctx = w->ctx;
    Outcome outcome = WRITTEN;
    switch (JS_VALUE_GET_NORM_TAG(value)) {
    case JS_TAG_STRING: write_string(w, JS_VALUE_GET_STRING(value)); break;
    case JS_TAG_STRING_ROPE: return write_converted(w, JS_ToStringFree(ctx, value), parent);
    case JS_TAG_INT: reserve(w, 0), w->at += i32toa((char *)w->at, JS_VALUE_GET_INT(value)); break;
    case JS_TAG_FLOAT64: write_double(w, JS_VALUE_GET_FLOAT64(value)); break;
    case JS_TAG_BOOL: JS_VALUE_GET_BOOL(value) ? WRITE_WORD(w, "true") : WRITE_WORD(w, "false"); break;
    case JS_TAG_NULL: WRITE_WORD(w, "null"); break;
    case JS_TAG_SHORT_BIG_INT:
    case JS_TAG_BIG_INT: return JS_ThrowTypeError(ctx, "BigInt are forbidden in JSON.stringify"), THROWN;
    case JS_TAG_EXCEPTION: return THROWN;
    case JS_TAG_OBJECT:
        switch (JS_VALUE_GET_OBJ(value)->class_id) {
        case JS_CLASS_STRING: return write_converted(w, JS_ToStringFree(ctx, value), parent);
        case JS_CLASS_NUMBER: return write_converted(w, JS_ToNumberFree(ctx, value), parent);
        case JS_CLASS_BOOLEAN:
        case JS_CLASS_BIG_INT:
            outcome = write_converted(w, js_dup(JS_VALUE_GET_OBJ(value)->u.object_data), parent);
            break;
        case JS_CLASS_RAWJSON: outcome = write_raw(w, value); break;
        default: outcome = JS_IsFunction(ctx, value) ? OMITTED : write_object(w, value, parent);
        }
        break;
    default: outcome = OMITTED;
    }
    JS_FreeValue(ctx, value);
    return outcome;
}

// Writes a value and frees it.
static ALWAYS_INLINE Outcome write_value(Writer *w, JSValue value, JSAtom key, const Parent *parent) {
    if (JS_IsObject(value) || JS_IsBigInt(value)) value = call_to_json(w->ctx, value, key);
    return write_converted(w, value, parent);
}

// Writes a value as JSON, which stays until the end of the call. length is its expected length at first.
Outcome write_json(JSContext *ctx, JSValueConst value, Text *json, size_t *length) {
    Writer w = {ctx};
    grow(&w, *length + *length / 4 + 256);
    Outcome outcome = write_value(&w, js_dup(value), JS_ATOM_empty_string, NULL);
    *json = w.start;
    *length = w.at - w.start;
    return outcome;
}

// JSON.stringify without a replacer and indentation. Unlike that of QuickJS, it doesn't read lazy members.
JSValue stringify_compact(JSContext *ctx, JSValueConst this, int argc, JSValueConst *argv) {
    Writer w = {ctx};
    grow(&w, 256);
    Outcome outcome = write_value(&w, js_dup(argv[0]), JS_ATOM_empty_string, NULL);

    JSValue text;
    if (outcome == THROWN) text = JS_EXCEPTION;
    else if (outcome == OMITTED) text = JS_UNDEFINED;
    else if (w.too_deep) text = JS_JSONStringify(ctx, argv[0], JS_UNDEFINED, JS_UNDEFINED);
    else text = JS_NewStringLen(ctx, (const char *)w.start, w.at - w.start);

    js_free_rt(ctx->rt, w.start);
    return text;
}

// Returns a member of a plain object, or undefined if it has none that can be read without running anything.
static JSValueConst stored_member(JSValueConst object, JSAtom key) {
    if (JS_GetClassID(object) != JS_CLASS_OBJECT) return JS_UNDEFINED;
    JSProperty *property;
    JSShapeProperty *found = find_own_property(&property, JS_VALUE_GET_OBJ(object), key);
    return found && !(found->flags & JS_PROP_TMASK) ? property->u.value : JS_UNDEFINED;
}

// Reports whether a result is {events: [{data}, ...]}. finish of prelude.js has nothing to add to that, but would
// take as long as a small script.
bool has_complete_events(JSValueConst result) {
    JSValueConst events = stored_member(result, events_key);
    if (JS_GetClassID(events) != JS_CLASS_ARRAY || !JS_VALUE_GET_OBJ(events)->fast_array) return false;

    JSObject *list = JS_VALUE_GET_OBJ(events);
    for (uint32_t i = 0; i < list->u.array.count; i++)
        if (JS_IsUndefined(stored_member(list->u.array.u.values[i], data_key))) return false;
    return true;
}

// A promise that had no handler when it was rejected. It may get one later.
typedef struct Rejection {
    JSValue promise;
    struct Rejection *earlier;
} Rejection;

static Rejection *last_rejection;

static JSPromiseData *promise_of(const Rejection *rejection) {
    return JS_GetOpaque(rejection->promise, JS_CLASS_PROMISE);
}

// Frees the newest rejections, up to the first one that still has no handler.
static void forget_handled_rejections(JSContext *ctx) {
    while (last_rejection && promise_of(last_rejection)->is_handled) {
        Rejection *handled = last_rejection;
        last_rejection = handled->earlier;
        JS_FreeValue(ctx, handled->promise);
        js_free(ctx, handled);
    }
}

static void note_rejection(JSContext *ctx, JSValueConst promise, JSValueConst reason, bool is_handled, void *opaque) {
    if (is_handled) return;
    forget_handled_rejections(ctx);

    Rejection *rejection = allocated(js_malloc_rt(ctx->rt, sizeof *rejection));
    rejection->promise = js_dup(promise);
    rejection->earlier = last_rejection;
    last_rejection = rejection;
}

void track_rejections(JSContext *ctx) {
    JS_SetHostPromiseRejectionTracker(ctx->rt, note_rejection, NULL);
}

// Throws the reason of the oldest rejection without a handler, and reports whether there is one.
bool throw_unhandled_rejection(JSContext *ctx) {
    forget_handled_rejections(ctx);
    if (!last_rejection) return false;

    Rejection *oldest = last_rejection;
    for (Rejection *rejection = last_rejection; rejection; rejection = rejection->earlier) {
        if (!promise_of(rejection)->is_handled) oldest = rejection;
    }
    JS_Throw(ctx, js_dup(promise_of(oldest)->promise_result));
    return true;
}

// Runs jobs until none is left. It returns false if one throws, as a callback of queueMicrotask can.
bool run_jobs(JSContext *ctx) {
    while (JS_IsJobPending(ctx->rt)) {
        JSContext *job_context;
        if (JS_ExecutePendingJob(ctx->rt, &job_context) < 0) return false;
    }
    return true;
}
