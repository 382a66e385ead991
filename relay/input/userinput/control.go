package userinput

import "unicode"

// IsControl reports whether a character changes how the text around it is shown: a control character such as ESC, or
// one that changes the direction of writing, such as U+202E.
func IsControl(r rune) bool { return unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) }

// ReplaceControl is a function for strings.Map. It turns white space into a space, and other controls into U+FFFD.
func ReplaceControl(r rune) rune {
	switch {
	case unicode.IsSpace(r):
		return ' '
	case IsControl(r):
		return unicode.ReplacementChar
	}
	return r
}
