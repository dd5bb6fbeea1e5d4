package userimport

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/userfile"
)

// Job is an import that proceeds in steps, each short enough for one HTTP request. Its exported fields
// hold all of its state, so another process can continue it. Pending may contain passwords.
type Job struct {
	client.ImportOptions

	// Pending holds one JSON line for each entry that has not been sent. Done counts the entries that
	// have been sent.
	Pending     []byte
	Done, Total int
	Result      Result

	users map[int]userfile.User // the valid users by entry number, for Predict
}

// ErrTooManyEntries means that a file has more entries than the caller of Prepare allows.
var ErrTooManyEntries = errors.New("the file has too many entries")

// Prepare reads a file of up to maxEntries entries into a Job, and changes nothing on the server.
func (im *Importer) Prepare(input io.Reader, maxEntries int) (*Job, error) {
	entries, err := im.openEntries(input)
	if err != nil {
		return nil, err
	}
	defer entries.stop()
	job := &Job{ImportOptions: im.ImportOptions, users: map[int]userfile.User{}}
	entries.maxEntries, entries.onUser = maxEntries, func(user userfile.User) { job.users[entries.entry] = user }
	if job.Pending, err = io.ReadAll(entries); err != nil {
		return nil, err
	}
	job.Total, job.Result = entries.entry, *entries.finish(wire.ImportReport{})
	return job, nil
}

// Usernames returns the names of the valid users of a new job, in no particular order.
func (j *Job) Usernames() (names []string) {
	for _, user := range j.users {
		names = append(names, user.Name)
	}
	return names
}

// Predict returns the result that a new job would have. Its cost depends on the file, and not on the
// number of users in the realm.
func (im *Importer) Predict(ctx context.Context, c *client.Client, realm string, job *Job) (*Result, error) {
	if err := im.loadRelatedUsers(ctx, c, realm, job); err != nil {
		return nil, err
	}
	var report wire.ImportReport
	for entry := 1; entry <= job.Total; entry++ {
		if user, isValid := job.users[entry]; isValid {
			im.predictor.predict(&report, entry, user, job.ImportOptions)
		}
	}
	result := job.Result
	result.DryRun, result.Errors, result.Warnings = true, slices.Clone(result.Errors), slices.Clone(result.Warnings)
	result.addReport(report, 0)
	return &result, nil
}

// loadRelatedUsers loads the existing users who share a name or an email address with a user in the
// import job, so that Predict can take them into account.
func (im *Importer) loadRelatedUsers(ctx context.Context, c *client.Client, realm string, job *Job) error {
	const maxQueryBytes, bytesPerTerm = 3 << 10, len(` or mail eq ""`)
	var query client.UserQuery
	size := 0
	add := func(list *[]string, value string) {
		*list, size = append(*list, value), size+len(value)+bytesPerTerm
	}
	for _, user := range job.users {
		for _, value := range append(slices.Clone(user.Values(identity.AttributeEmail)), user.Name) {
			if len(value) > identity.MaxNameBytes {
				continue
			}
			if add(&query.Names, value); identity.MayBeEmail(value) {
				add(&query.Emails, value)
			}
			if size > maxQueryBytes-2*identity.MaxNameBytes {
				if err := im.loadUsers(ctx, c, realm, query); err != nil {
					return err
				}
				query, size = client.UserQuery{}, 0
			}
		}
	}
	if size == 0 {
		return nil
	}
	return im.loadUsers(ctx, c, realm, query)
}

// loadUsers loads all existing users who match query into the predictor, which computes the result of a
// dry run.
func (im *Importer) loadUsers(ctx context.Context, c *client.Client, realm string, query client.UserQuery) error {
	for {
		users, next, err := c.UsersPage(ctx, realm, query)
		for _, user := range users {
			im.predictor.load(user)
		}
		if query.Cursor = next; next == "" || err != nil {
			return err
		}
	}
}

// Step imports the next batch of users. After an error the job is unchanged, and the step is safe to
// repeat.
func (j *Job) Step(ctx context.Context, c *client.Client, realm string) error {
	batch, rest := client.CutImportBatch(j.Pending)
	report, err := c.ImportUsersWith(ctx, realm, bytes.NewReader(batch), j.ImportOptions, nil)
	if err != nil {
		return err
	}
	j.Result.addReport(report, j.Done)
	j.Pending, j.Done = rest, j.Done+bytes.Count(batch, []byte{'\n'})
	return nil
}
