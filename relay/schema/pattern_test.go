package schema

import (
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
)

func TestPatternsMatchLikeThoseOfGo(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	join := func(parts []string) (text string) {
		for range rng.IntN(8) {
			text += parts[rng.IntN(len(parts))]
		}
		return text
	}
	parts := strings.Fields(`a b ü K . ^ $ \b \B \A \z * + ? *? {2} {1,3} | ( ) (a|b) (a*) (^a|b$) () (?i) (?m) (?s) [^a] \pL \W \n [^\s\S]`)
	for range 10_000 {
		source := join(parts)
		want, invalid := regexp.Compile(source)
		got, err := pattern(source)
		if (err == nil) != (invalid == nil) {
			t.Fatalf("%s: %v, want %v", source, err, invalid)
		}
		for i := 0; err == nil && i < 20; i++ {
			if text := join([]string{"a", "a", "b", "A", "ü", "Ü", "k", " ", "\n", "\xff"}); got.MatchString(text) != want.MatchString(text) {
				t.Fatalf("%s matches %q: %v", source, text, got.MatchString(text))
			}
		}
	}
}
