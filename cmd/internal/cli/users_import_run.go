package cli

import (
	"context"
	"errors"
	"io"
	"time"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/userimport"
)

// userImport imports files of users into one realm, and prints the progress and the result.
type userImport struct {
	userimport.Importer

	env Env
}

// importFile imports the file at path: see userimport.Importer.Import.
func (im *userImport) importFile(ctx context.Context, c *client.Client, realm, path string) (*userimport.Result, error) {
	input, size, err := command.OpenInput(im.env, path)
	if err != nil {
		return nil, err
	}
	defer input.Close() //nolint:errcheck // the file is only read, so a failed Close loses no data
	var counter command.CountingWriter
	progress := command.NewProgress(im.env)
	defer progress.Done()
	im.Options.Now = time.Now()
	return im.Import(ctx, c, realm, io.TeeReader(input, &counter), func(done int) {
		if size > 0 {
			progress.Show("%d users, %d %%", done, min(100, 100*counter.N/size))
		} else {
			progress.Show("%d users", done)
		}
	})
}

// report prints the final result. It returns an error if some users failed.
func (im *userImport) report(result *userimport.Result) error {
	im.ReviseWarnings(result)
	switch err := printImportResult(im.env, result); {
	case result.Failed > 0 && im.DryRun:
		return errors.New("some users cannot be imported: fix the entries listed above")
	case result.Failed > 0:
		return errors.New("some users were not imported: fix the entries listed above and run the import again")
	default:
		return err
	}
}
