package relay_test

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
)

// An event that hasn't arrived is refused, waiting, failed or skipped, and is sent again by a resend.
func TestTextsForPeopleAvoidRetiredWords(t *testing.T) {
	retired := regexp.MustCompile(`(?i)[" ](pending|retrying|late|on hold|dead letters?|given up|unsent|dropped|missed|` +
		`replayed|replay them|trial|unfit|quarantine)[ .,;:"]`)
	text := regexp.MustCompile(`(label: )?"(\\.|[^"\\\n])*"|summary: [A-Z].*`)
	root := os.DirFS("..")

	for _, pattern := range []string{
		"relay/events/catalogue/notices.json",
		"relay/health/diagnosis/*.go",
		"relay/health/remedy/*.go",
		"relay/internal/api/dryrun/*.go",
		"relay/internal/api/events/*.go",
		"relay/internal/api/failures/*.go",
		"relay/internal/api/openapi/*.yaml",
		"relay/internal/api/problems/*.go",
		"relay/internal/api/webhooks/*.go",
		"relay/internal/attention/failed.go",
		"relay/internal/attention/hints.go",
		"relay/internal/attention/webhook_concerns.go",
		"relay/internal/deliver/render/*.go",
		"relay/internal/systemevent/*.go",
		"cluster/deploy/monitoring/alerts.yaml",
		"cluster/deploy/monitoring/dashboard.json",
	} {
		files, err := fs.Glob(root, pattern)
		if len(files) == 0 {
			t.Fatalf("%s matches no file: %v", pattern, err)
		}

		for _, file := range files {
			if strings.HasSuffix(file, "_test.go") {
				continue
			}
			source, err := fs.ReadFile(root, file)
			if err != nil {
				t.Fatal(err)
			}

			for _, s := range text.FindAllString(string(source), -1) {
				isAPIValue := !strings.Contains(s, " ") || strings.HasPrefix(s, "label: ")
				isCommand := strings.HasPrefix(s, `"edgerelay webhooks `)
				if word := retired.FindStringSubmatch(s); word != nil && !isAPIValue && !isCommand {
					t.Errorf("%s has %q in %s", file, word[1], s)
				}
			}
		}
	}
}
