package typescript

import (
	"strings"
	"testing"

	"github.com/evanw/esbuild/pkg/api"
)

const source = `import type { Order } from './types';

// Amounts are in cents.
interface Totals {
  cents: number;
}

const cents = (amount: number): number =>
  Math.round(amount * 100);

export default function transform(event: any, ctx: any): Totals | undefined {
  const order = event.data as Order; // a comment
  if (!order.total)
    return ctx.drop(` + "`no total:\n  ${ order.id! } 😀 ${order.name}`" + `);

  const { total, ...rest } = order;
  for (const item of order.items ?? [])
    console.log(item satisfies object, /[;{}]/.test(item.name));
  let n = 0
  n++
  return { cents: cents(total) };
}

const table = (rows: string[]) =>
        rows.length > 0 && html` + "`\n  <b>${rows}</b>\n`" + `;
`

// Statements keep their lines, and the code stays the same.
func TestLinesStay(t *testing.T) {
	code, err := Strip("totals.ts", []byte(source))
	if err != nil {
		t.Fatal(err)
	}
	before, after := strings.Split(source, "\n"), strings.Split(string(code), "\n")
	for i, line := range before {
		for _, start := range []string{"const", "export", "  const", "  for", "  let", "  n++", "  return", "  ${"} {
			if strings.HasPrefix(line, start) && (i >= len(after) || !strings.HasPrefix(after[i], start)) {
				t.Errorf("line %d is %q in TypeScript, but the JavaScript is\n%s", i+1, line, code)
			}
		}
	}
	same(t, source, string(code))
}

// An expression or statement that starts a line keeps that line, whatever precedes it.
func TestLinesStayWithinStatements(t *testing.T) {
	for _, source := range []string{
		"const f = (e: any) =>\n  here(e)",
		"if (a)\n  here()",
		"if (a)\n  ++here.n",
		"if (a) b()\nelse\n  here()",
		"for (const a of b)\n  here(a)",
		"const a: number =\n  here()",
		"f(a &&\n  here())",
		"f(a\n  ? b\n  : here())",
		"f([\n  here()])",
		"a\n  .b()\n  .here()",
	} {
		code, err := Strip("a.ts", []byte(source))
		if err != nil {
			t.Fatal(err)
		}
		before, _, _ := strings.Cut(string(code), "here")
		if strings.Count(before, "\n") != strings.Count(source, "\n") {
			t.Errorf("%q became %q", source, code)
		}
		same(t, source, string(code))
	}
}

// same checks that both files have the same tokens.
func same(t *testing.T, source, code string) {
	t.Helper()
	minify := func(text string, loader api.Loader) string {
		r := api.Transform(text, api.TransformOptions{Loader: loader, Target: api.ES2023, MinifyWhitespace: true, Charset: api.CharsetUTF8, LegalComments: api.LegalCommentsNone})
		if len(r.Errors) > 0 {
			t.Fatalf("%s\n%s", r.Errors[0].Text, text)
		}
		return string(r.Code)
	}
	if a, b := minify(source, api.LoaderTS), minify(code, api.LoaderJS); a != b {
		t.Errorf("the code has changed:\n%s\n%s", a, b)
	}
}

func TestErrorsNameTheirPlace(t *testing.T) {
	_, err := Strip("totals.ts", []byte("const a: number = 1;\nconst b = ;\n"))
	if err == nil || err.Error() != `totals.ts:2:11: Unexpected ";"` {
		t.Error(err)
	}
}

// Moving tokens never changes a program.
func FuzzStrip(f *testing.F) {
	f.Add(source)
	f.Add("for(;;){a\n++b}label: while (x) { continue\nlabel }")
	f.Add("class A<T> extends B<T> { static x?: number = 1; get\ny() { return 1 } static { f() } }")
	f.Add("let f = async <T,>(x: T) => { await x\n(y as any)`a${ {b:1}\n}c` }, r = a\n/b/g")
	f.Add("function* g() { yield (\na); (\nb\n)++; (c as\nany)--; if (d) throw (\ne); return (\n[f]) }")
	f.Add("f(async (\na\n) =>\nb, (\nc\n): T => `${\nd\n}e${\nf}`, g\n`h`, i\n?.\nj)")
	f.Fuzz(func(t *testing.T, source string) {
		if code, err := Strip("a.ts", []byte(source)); err == nil {
			same(t, source, string(code))
		}
	})
}

func TestOtherEncodingsAreRefused(t *testing.T) {
	_, err := Strip("a.ts", []byte("export default () => 'gr\xfcn'"))
	if err == nil || !strings.Contains(err.Error(), "a.ts: the script is not valid UTF-8") {
		t.Error(err)
	}
}
