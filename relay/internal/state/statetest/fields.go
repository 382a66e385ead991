package statetest

import (
	"maps"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cluster/testcheck"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// CheckFields checks the structs of all commands and rows against testdata/fields.txt.
//
// That file has a line for each stored struct: the format that introduced it, and the fields that it began
// with. A line changes only if Go names change; JSON keys never change. Fields that were added later name their format
// in a tag.
func CheckFields(t *testing.T, stored []any) {
	all := map[string]reflect.StructField{}
	for _, s := range stored {
		fieldsOf(reflect.TypeOf(s), all)
	}
	text, err := os.ReadFile("testdata/fields.txt")
	testcheck.NoError(t, err)
	first, structs := map[string]bool{}, map[string]bool{}
	for line := range strings.Lines(string(text)) {
		head, fields, _ := strings.Cut(line, ":")
		name, format, _ := strings.Cut(head, " ")
		if n, err := strconv.Atoi(format); err != nil || n > state.Format || structs[name] {
			t.Errorf("%q: a struct has one line, with the format that introduced it", line)
		}
		structs[name] = true
		for _, field := range strings.Fields(fields) {
			first[name+"."+field] = true
			if _, ok := all[name+"."+field]; !ok {
				t.Errorf("%s.%s is gone: what is on disks has it", name, field)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		f := all[name]
		since, _ := state.SinceOf(f)
		of := name[:strings.LastIndexByte(name, '.')]
		switch {
		case first[name]:
		case !structs[of]:
			t.Errorf("%s is in a new struct: add a line for %s with format %d to testdata/fields.txt", name, of, nextFormat(t))
		case since <= state.FormatDeleteReplayed || since > state.Format:
			t.Errorf("%s is a new field of what is stored: older nodes would drop it. Tag it `since:\"%d\"`, or `since:\"%[2]d,gateway\"` if the gateway fills it in by itself; format.go says more", name, nextFormat(t))
		case f.Tag.Get("json") != "" && !strings.Contains(f.Tag.Get("json"), ",omit"):
			t.Errorf("%s is in every command, also where it is not set: add omitempty", name)
		}
	}
}

// fieldsOf adds the fields of a type and of the structs inside it to all, under names such as "type.field".
func fieldsOf(t reflect.Type, all map[string]reflect.StructField) {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice || t.Kind() == reflect.Array || t.Kind() == reflect.Map {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct {
		return
	}
	for i := range t.NumField() {
		f := t.Field(i)
		name := t.String() + "." + f.Name
		if _, seen := all[name]; !seen && f.Tag.Get("since") != "-" {
			all[name] = f
			fieldsOf(f.Type, all)
		}
	}
}
