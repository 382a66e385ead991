package applycmd

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/sdk"
)

// Recipe writes the files for apply that connect a service.
type Recipe struct {
	Service string `arg:"" enum:"algolia,bigcommerce,bigcommerce-reminder,bigcommerce-write-back,bigquery,elasticsearch,eventbridge,line-items,pubsub,quickbooks,s3,s3-archive,salesforce,service-bus,sqs,sqs-fifo" help:"One of algolia, bigcommerce, bigcommerce-reminder, bigcommerce-write-back, bigquery, elasticsearch, eventbridge, line-items, pubsub, quickbooks, s3, s3-archive, salesforce, service-bus, sqs and sqs-fifo."`
	Dir     string `default:"config" placeholder:"DIR" help:"Directory to add the files to (config). It is created if necessary."`
}

// Help returns the text that follows the examples.
func (Recipe) Help() string {
	return "The manual lists the recipes at /docs/recipes."
}

// Run writes the files, and prints the comment at the start of the recipe.
func (c *Recipe) Run(t *cli.Terminal) error {
	dir, err := outputDir(c.Dir)
	if err != nil {
		return err
	}

	files, err := sdk.Recipe(c.Service)
	if err != nil {
		return err
	}
	text, err := fs.ReadFile(files, c.Service+".yaml")
	if err != nil {
		return err
	}

	err = os.CopyFS(dir, files)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s has files of this recipe already; remove them, or choose another --dir", dir)
	}
	if err != nil {
		return err
	}

	_, err = fmt.Fprintf(t.Out, "Wrote the recipe %s to %s.\n\n%s\n"+
		"Set the environment variables, then run: edgerelay apply -f %s\n",
		c.Service, dir, leadingComment.Find(text), cli.ShellJoin(dir))
	return err
}

var leadingComment = regexp.MustCompile(`^(#.*\n)*`)
