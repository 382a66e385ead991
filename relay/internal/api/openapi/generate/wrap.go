package main

import "strings"

// wrapped breaks a text at spaces into lines of up to 120 characters that start with prefix.
func wrapped(text, prefix string) string {
	var b strings.Builder
	for i, paragraph := range strings.Split(strings.TrimSpace(text), "\n") {
		if i > 0 {
			b.WriteString("\n")
		}

		line := prefix
		for word := range strings.FieldsSeq(paragraph) {
			if line != prefix && len(line)+1+len(word) > 120 {
				b.WriteString(line + "\n")
				line = prefix
			}
			if line != prefix {
				line += " "
			}
			line += word
		}
		b.WriteString(strings.TrimRight(line, " "))
	}
	return b.String()
}
