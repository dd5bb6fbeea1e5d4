package userimport

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/mail"
	"sojourn/internal/textencoding"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/userfile"
)

// WarningInvalidEmail is the text of the warning about malformed email addresses.
const WarningInvalidEmail = "the email address of some users is not valid, so they receive no invitation or password reset: use the form bob@example.com"

// maxReportedErrors is the maximum number of invalid entries that are reported individually.
const maxReportedErrors = 100

// entryReader is an io.Reader that converts parsed users to the JSON lines that client.ImportUsers
// sends. An invalid or skipped entry becomes an empty line, so that line numbers equal entry
// numbers.
type entryReader struct {
	file *userfile.Reader
	stop func()
	// maxEntries is the number of entries after which reading fails. Zero means no limit.
	maxEntries int
	// invalidEmailUsers lists the users who have a malformed email address.
	invalidEmailUsers []string

	next   func() (userfile.User, error, bool)
	onUser func(userfile.User) // if set, it is called for each valid user
	entry  int                 // number of the entry that was read last, starting at 1
	line   bytes.Buffer        // unread part of the current entry's JSON line
	result *Result
}

// openEntries starts to read a file. The caller must call the result's stop function.
func (im *Importer) openEntries(input io.Reader) (*entryReader, error) {
	im.Options.Decode = textencoding.NewReader
	file, err := userfile.NewReader(input, im.Options)
	if err != nil {
		return nil, err
	}
	next, stop := iter.Pull2(file.Users())
	return &entryReader{file: file, next: next, stop: stop, result: &Result{DryRun: im.DryRun, Errors: []Failure{}}}, nil
}

// finish returns the result for the entries that were read, including the server's report.
func (r *entryReader) finish(report wire.ImportReport) *Result {
	r.result.Interpretation = r.file.Interpretation()
	if len(r.invalidEmailUsers) > 0 {
		r.result.Warnings = append(r.result.Warnings, userfile.Finding{Text: WarningInvalidEmail, Users: r.invalidEmailUsers})
	}
	r.result.addReport(report, 0)
	return r.result
}

// Read reads the users of the import file as JSON, one line per user, and converts each entry of
// the file on demand. An invalid entry is counted and yields an empty line instead of an error.
func (r *entryReader) Read(p []byte) (int, error) {
	if r.line.Len() == 0 {
		user, err, ok := r.next()
		if !ok {
			return 0, io.EOF
		}
		if r.entry++; r.maxEntries > 0 && r.entry > r.maxEntries {
			return 0, ErrTooManyEntries
		}
		if err == nil {
			err = r.encodeUser(user)
		}
		switch {
		case errors.Is(err, userfile.ErrNotUser):
			r.result.Skipped++
		case err != nil:
			r.result.Failed++
			if len(r.result.Errors) < maxReportedErrors {
				r.result.Errors = append(r.result.Errors, Failure{r.entry, err.Error()})
			}
		}
		r.line.WriteByte('\n')
	}
	return r.line.Read(p)
}

// encodeUser writes user as JSON to the line buffer. It writes nothing and returns an error if the
// API would not accept the line.
func (r *entryReader) encodeUser(user userfile.User) error {
	record := wire.User{
		Name: user.Name, StableID: user.SourceID, Attributes: user.Attributes, Hash: wire.Password(user.Hash), Password: wire.Password(user.Password), Status: string(user.Status),
	}
	if user.IsAdmin() {
		record.Admin = &user.Admin
		r.result.Administrators = append(r.result.Administrators, user.Name)
	}
	encoded, err := record.MarshalJSON()
	switch {
	case err != nil:
		return fmt.Errorf("entry %d: %w", r.entry, err)
	case len(encoded) >= client.MaxImportLine:
		return fmt.Errorf("entry %d: the entry exceeds the limit of %d bytes", r.entry, client.MaxImportLine)
	}
	if r.onUser != nil {
		r.onUser(user)
	}
	if slices.ContainsFunc(user.Values(identity.AttributeEmail), isInvalidEmail) {
		r.invalidEmailUsers = append(r.invalidEmailUsers, user.Name)
	}
	r.result.HasFactors = r.result.HasFactors || user.HasSecondFactor()
	r.line.Write(encoded)
	return nil
}

func isInvalidEmail(address string) bool {
	_, err := mail.NormalizeAddress(address)
	return err != nil
}
