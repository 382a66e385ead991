// Package spelling suggests the word that a user has probably meant.
package spelling

import (
	"fmt"
	"iter"
)

// maxComparisons limits the pairs of letters that DidYouMean compares, because a batch may have 1000 misspelt words.
const maxComparisons = 100_000

// DidYouMean returns ` (did you mean "order.created"?)` for the candidate that is
// closest to a misspelt word, or "" if none is close.
func DidYouMean(word string, candidates iter.Seq[string]) string {
	best, least := "", len(word)/4+1 // a word of 4 letters may have 1 typing error
	left := maxComparisons
	for c := range candidates {
		if len(word) > 128 || len(c)-len(word) > least || len(word)-len(c) > least {
			continue
		}
		if left -= len(word) * len(c); left < 0 {
			break
		}
		if d := typingErrors(word, c); d > 0 && d <= least && (best == "" || d < least) {
			best, least = c, d
		}
	}
	if best == "" {
		return ""
	}
	return fmt.Sprintf(" (did you mean %q?)", best)
}

// typingErrors returns how many letters were left out, added, replaced or swapped
// with the next one (optimal string alignment distance).
func typingErrors(a, b string) int {
	before, last, row := make([]int, len(b)+1), make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range last {
		last[j] = j
	}
	for i := range len(a) {
		row[0] = i + 1
		for j := range len(b) {
			replaced := last[j]
			if a[i] != b[j] {
				replaced++
			}
			row[j+1] = min(replaced, last[j+1]+1, row[j]+1)
			if i > 0 && j > 0 && a[i] == b[j-1] && a[i-1] == b[j] {
				row[j+1] = min(row[j+1], before[j-1]+1)
			}
		}
		before, last, row = last, row, before
	}
	return last[len(b)]
}
