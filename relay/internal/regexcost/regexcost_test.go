package regexcost

import "testing"

func TestOnlyWideRangesWithoutCaseAreCostlyToParse(t *testing.T) {
	for text, costly := range map[string]bool{
		`(?i)^[a-z0-9._-]+@[а-я]+$`: false,
		`[b-\x{1e942}]`:             false,
		`(?i)[b-\x{1e942}]`:         true,
		`(?si:[b-\x{0001e942}])`:    true,
		"(?i)[b-\U0001e942]":        true,
	} {
		if got := Parsing(text); got > 10_000 != costly {
			t.Errorf("%s costs %d", text, got)
		}
	}
}
