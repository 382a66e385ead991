package reference

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
)

func TestFieldsSelectWholeValues(t *testing.T) {
	for _, c := range []struct {
		field, data, value string
		found              bool
	}{
		{"id", `{"id":"A7"}`, "A7", true},
		{"id", `{"id":"A7"}`, "a7", false},
		{"id", `{"id":"A77"}`, "A7", false},
		{"id", `{"id":12345678901234567890}`, "12345678901234567890", true},
		{"id", `{"id":null}`, "null", false},
		{"id", `{"other":{"id":7},"id":{"id":7}}`, "7", false},
		{"id", `{"note":"\\\",\"id\":7,\\","id":"a\"b\n"}`, "a\"b\n", true},
		{"email", `{"email":"Jörg@Example.com"}`, "JÖRG@example.COM", true},
		{"email", `{"email":"\t a@b.c \r\n"}`, "a@b.c", true},
		{"email", `{"email":"a@b.c"}`, "\u00a0A@b.c\n", true},
		{"id", `{"id":"A 7"}`, "A7", false},
		{"id", `{"id":"a\\n"}`, `a\t`, false},
		{"id", `{"id":"a\\\n"}`, `a\`, true},
		{"to", `{"to":["a@b.c","d@e.f"]}`, "d@e.f", true},
		{"items.sku", `{"items":[{},{"sku":1},[{"sku":2}]]}`, "2", true},
		{"customer_id", `{"customer":{"id":7}}`, "7", true},
		{"customer_id", `{"customer":7}`, "7", false},
		{"customer.id", `{"customer_id":7}`, "7", false},
	} {
		fields := []string{"unused", c.field}
		value := NewValue(c.value)
		found := value.FieldIn(fields, []byte(c.data)) == c.field
		indexed := slices.Contains(Hashes(1, fields, canonical.Outline([]byte(c.data))), value.Hash(1))
		if found != c.found || indexed != c.found || c.found && !value.AnywhereIn([]byte(c.data)) {
			t.Errorf("%+v: found %v, indexed %v", c, found, indexed)
		}
	}
}

func TestBlankValueIsNotReadByEverySearch(t *testing.T) {
	if slices.Contains(Hashes(1, []string{"email"}, canonical.Text{Bytes: []byte(`{"email":" \n"}`)}), Overflow(1)) {
		t.Error("a blank value has the hash that every search looks up")
	}
}

func TestHashesNeverChange(t *testing.T) {
	got := fmt.Sprintf("%x %x %x", NewValue("A@b.c").Hash(1), Overflow(2), Fingerprint([]string{"sku", "id"}))
	if want := "5a4a3d4b 29620409 e39c7790"; got != want {
		t.Errorf("%s, but disks have %s", got, want)
	}
}

func TestInvalidFieldsAreRefused(t *testing.T) {
	for _, fields := range [][]string{
		{""}, {"a..b"}, {"items[0].sku"}, {"items[].sku"}, {"a['b']"}, {"a[b"}, {"$.id"}, {"a, b"}, {" id"}, {"a", "a"}, strings.Split("abcdefghi", ""),
		{"items.0.sku"}, {strings.Repeat("a", 129)},
	} {
		if e, ok := relay.AsError(CheckFields(fields)); !ok || e.Field != "references" {
			t.Errorf("%q: %v", fields, e)
		}
	}
	if err := CheckFields([]string{"_id", "Order No", "properties.$email", "größe"}); err != nil {
		t.Error(err)
	}
}

// selectInTree is Each for decoded JSON. rest is what remains of a field, with a separator at its end.
func selectInTree(tree any, rest string) (values []string) {
	switch tree := tree.(type) {
	case map[string]any:
		for key, inside := range tree {
			if strings.HasPrefix(rest, key+".") || strings.HasPrefix(rest, key+"_") {
				values = append(values, selectInTree(inside, rest[len(key)+1:])...)
			}
		}
	case []any:
		for _, inside := range tree {
			values = append(values, selectInTree(inside, rest)...)
		}
	case string, json.Number:
		if rest == "" && tree != "" {
			values = append(values, fmt.Sprint(tree))
		}
	}
	return values
}

func compareWithDecoder(t *testing.T, input []byte) {
	fields := []string{"a", "a.b", "a_b", "b.a.a"}
	Hashes(1, fields, canonical.Text{Bytes: input}) // any input must end without a panic
	outlined := canonical.Outline(input)
	if !slices.Equal(Hashes(1, fields, outlined), Hashes(1, fields, canonical.Text{Bytes: outlined.Bytes})) {
		t.Errorf("%s has other references with an outline", input)
	}
	NewValue("a").AnywhereIn(input)
	data, _, err := canonical.Append(nil, input)
	if err != nil {
		return
	}

	var tree any
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	if err := decoder.Decode(&tree); err != nil {
		t.Fatal(err)
	}

	got := make([][]string, len(fields))
	Each(fields, data, func(field int, value []byte) {
		var text string
		if err := json.Unmarshal([]byte(`"`+string(value)+`"`), &text); err != nil {
			t.Fatalf("%s in %s: %v", value, data, err)
		}
		got[field] = append(got[field], text)
	})
	for i, field := range fields {
		want := selectInTree(tree, field+".")
		slices.Sort(want)
		slices.Sort(got[i])
		if !slices.Equal(got[i], want) {
			t.Fatalf("%s in %s: %q, want %q", field, data, got[i], want)
		}
	}
}

func randomTree(rng *rand.Rand, depth int) any {
	words := []string{"a", "b", "a", "b", "a_b", "a.b", "", `\`, `"`, "},]", "ü¢ܢ", "#]!longer than eight"}
	word := func() string { return words[rng.IntN(len(words))] }

	switch kind := rng.IntN(4); {
	case depth == 0 || kind == 0:
		return []any{nil, true, -1.5, 7, []any{}, word(), word() + word() + word()}[rng.IntN(7)]
	case kind == 1:
		return []any{randomTree(rng, depth-1), randomTree(rng, depth-1)}
	}

	object := map[string]any{}
	for range rng.IntN(5) {
		object[word()] = randomTree(rng, depth-1)
	}
	return object
}

func TestEachAgreesWithADecoder(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		data, _ := json.Marshal(randomTree(rng, 4))
		compareWithDecoder(t, data)
		compareWithDecoder(t, data[:rng.IntN(len(data))])
	}
}

func TestPreferredFollowsTheOrderOfTheFields(t *testing.T) {
	for data, want := range map[string]string{
		`{"id":1,"order":[{"id":2},{"id":3}],"order_id":4}`: "2",
		`{"order_id":null,"id":"a"}`:                        "a",
		`{"name":"a"}`:                                      "",
	} {
		if got := Preferred([]string{"order_id", "id"}, []byte(data)); string(got) != want {
			t.Errorf("Preferred in %s = %q, want %q", data, got, want)
		}
	}
}

func FuzzEach(f *testing.F) {
	f.Add([]byte(`{"c":{"a":"\\\"}"},"a":[1,{"b":"x@Y"}],"a_b":null}`))
	f.Fuzz(compareWithDecoder)
}

func BenchmarkHashes(b *testing.B) {
	item := `{"id":4711081542,"sku":"SKU-004711","title":"Linen shirt, blue","price":{"amount":"49.99"},"tax":[]},`
	data := []byte(`{"order_id":"ord_4711","items":[` + strings.Repeat(item, 9) +
		`{}],"email":"Ann.Lee@example.com","customer":{"id":815,"email":"Ann.Lee@example.com"}}`)
	fields := []string{"order_id", "customer_id", "customer_email", "email"}

	b.SetBytes(int64(len(data)))
	b.ReportAllocs()
	for b.Loop() {
		Hashes(1, fields, canonical.Text{Bytes: data})
	}
}
