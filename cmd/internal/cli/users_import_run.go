package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"slices"
	"time"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/textfile"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/mail"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/userfile"
)

// userImport imports files of users into one realm.
type userImport struct {
	env               Env
	options           userfile.Options
	overwrite, dryRun bool
	// mfaMode and mfaGroups are the realm's settings mfa.mode and mfa.groups.
	mfaMode   string
	mfaGroups []string
	predictor importPredictor // only a dry run needs it
}

// readPolicy reads what the import must know about the realm: the groups that carry a role, the MFA
// policy and, for a dry run, the existing users.
func (im *userImport) readPolicy(ctx context.Context, c *client.Client, realm string) error {
	settings, err := c.SettingsInForce(ctx, realm)
	if err != nil {
		return fmt.Errorf("import users: read the settings of realm %s: %w", realm, err)
	}
	roles := &im.options.Roles
	targets := map[string]any{
		"roles.administrators": &roles.Administrators, "roles.support": &roles.Support, "roles.readers": &roles.Readers,
		"mfa.mode": &im.mfaMode, "mfa.groups": &im.mfaGroups, "account.uniqueEmail": &im.predictor.uniqueEmail,
	}
	for _, setting := range settings {
		if target := targets[setting.Setting]; target != nil {
			if err := json.Unmarshal(setting.Value, target); err != nil {
				return fmt.Errorf("import users: read the setting %s: %w", setting.Setting, err)
			}
		}
	}
	im.options.CurrentGroups = func(name string) ([]string, error) {
		if !im.overwrite { // an existing user is not changed, and a new user has no groups
			return nil, nil
		}
		user, err := c.User(ctx, realm, name)
		if client.IsStatus(err, http.StatusNotFound) {
			return nil, nil
		}
		return identity.Identity{Attributes: user.Attributes}.Groups(), err
	}
	if !im.dryRun {
		return nil
	}
	for user, err := range c.Users(ctx, realm) {
		if err != nil {
			return fmt.Errorf("import users: list the users of realm %s: %w", realm, err)
		}
		im.predictor.store(identity.Identity{Name: user.Name, Attributes: user.Attributes})
	}
	return nil
}

// importFile streams the users in a file to the server. The result is nil if the import did not
// start. Invalid entries are counted in the result, and are not an error.
func (im *userImport) importFile(ctx context.Context, c *client.Client, realm, path string) (*userImportResult, error) {
	input, size, err := command.OpenInput(im.env, path)
	if err != nil {
		return nil, err
	}
	defer input.Close() //nolint:errcheck // the file is only read, so a failed Close loses no data
	var counter command.CountingWriter
	im.options.Now, im.options.Decode = time.Now(), textfile.NewReader
	file, err := userfile.NewReader(io.TeeReader(input, &counter), im.options)
	if err != nil {
		return nil, err
	}
	next, stop := iter.Pull2(file.Users())
	defer stop()
	entries := &importReader{next: next, result: &userImportResult{DryRun: im.dryRun, Errors: []importFailure{}}}
	var report wire.ImportReport
	if im.dryRun {
		entries.onUser = func(user userfile.User) { im.predictor.predict(&report, entries.entry, user.Identity, im.overwrite) }
		_, err = io.Copy(io.Discard, entries)
	} else {
		progress := command.NewProgress(im.env)
		report, err = c.ImportUsers(ctx, realm, entries, im.overwrite, func(r wire.ImportReport) {
			if done := r.Created + r.Replaced + r.Existing + r.Failed + entries.result.Failed; size > 0 {
				progress.Show("%d users, %d %%", done, min(100, 100*counter.N/size))
			} else {
				progress.Show("%d users", done)
			}
		})
		progress.Done()
	}
	entries.result.finish(report, file.Interpretation())
	if err != nil {
		err = fmt.Errorf("import users: %w; it is safe to run the same import again", err)
	}
	return entries.result, err
}

// report adds the warnings that depend on the realm's settings, and prints the result. It returns an
// error if some users failed.
func (im *userImport) report(result *userImportResult) error {
	if im.mfaMode == "journey" && result.hasFactors {
		result.Warnings = append(result.Warnings, userfile.Finding{Text: "the realm setting mfa.mode is journey, so a journey may let users in without their second factor: set it to enrolled"})
	}
	if result.hasFactors && result.Existing > 0 {
		result.Warnings = append(result.Warnings, userfile.Finding{Text: "users who were there already did not get second factors from this file: if they came from another file, repeat the import with --overwrite"})
	}
	if im.mfaMode == "always" || slices.Contains(im.mfaGroups, userfile.MFAGroup) {
		result.Warnings = slices.DeleteFunc(result.Warnings, func(f userfile.Finding) bool { return f.Text == userfile.WarningMFAGroup })
	}
	switch err := result.print(im.env); {
	case result.Failed > 0 && im.dryRun:
		return errors.New("some users cannot be imported: fix the entries listed above")
	case result.Failed > 0:
		return errors.New("some users were not imported: fix the entries listed above and run the import again")
	default:
		return err
	}
}

const warningInvalidEmail = "the email address of some users is not valid, so they receive no invitation or password reset: use the form bob@example.com"

// maxReportedImportErrors is the maximum number of invalid entries that are reported individually.
const maxReportedImportErrors = 100

// importReader is an io.Reader that converts parsed users to the JSON lines that client.ImportUsers
// sends. An invalid or skipped entry becomes an empty line, so that line numbers equal entry
// numbers.
type importReader struct {
	next   func() (userfile.User, error, bool)
	onUser func(userfile.User) // if set, it is called for each valid user
	entry  int                 // number of the entry that was read last, starting at 1
	line   bytes.Buffer        // unread part of the current entry's JSON line
	result *userImportResult
}

// Read reads the users of the import file as JSON, one line per user, and converts each entry of
// the file on demand. An invalid entry is counted and yields an empty line instead of an error.
func (r *importReader) Read(p []byte) (int, error) {
	if r.line.Len() == 0 {
		user, err, ok := r.next()
		if !ok {
			return 0, io.EOF
		}
		r.entry++
		if err == nil {
			err = r.encodeUser(user)
		}
		switch {
		case errors.Is(err, userfile.ErrNotUser):
			r.result.Skipped++
		case err != nil:
			r.result.Failed++
			if len(r.result.Errors) < maxReportedImportErrors {
				r.result.Errors = append(r.result.Errors, importFailure{r.entry, err.Error()})
			}
		}
		r.line.WriteByte('\n')
	}
	return r.line.Read(p)
}

// encodeUser writes user as JSON to the line buffer. It writes nothing and returns an error if the
// API would not accept the line.
func (r *importReader) encodeUser(user userfile.User) error {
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
		r.result.invalidEmailUsers = append(r.result.invalidEmailUsers, user.Name)
	}
	r.result.hasFactors = r.result.hasFactors || user.HasSecondFactor()
	r.line.Write(encoded)
	return nil
}

func isInvalidEmail(address string) bool {
	_, err := mail.NormalizeAddress(address)
	return err != nil
}

// importFailure records why one entry of the input file was not imported.
type importFailure struct {
	Entry   int    `json:"entry"`
	Message string `json:"message"`
}

// userImportResult is the outcome of importing one file, as --json prints it.
type userImportResult struct {
	DryRun   bool `json:"dryRun"`
	Added    int  `json:"added"`
	Replaced int  `json:"replaced"`
	Existing int  `json:"existing"`
	Failed   int  `json:"failed"`
	// Skipped counts the entries that are not users.
	Skipped        int             `json:"skipped"`
	Errors         []importFailure `json:"errors"`
	Administrators []string        `json:"administrators,omitempty"`
	userfile.Interpretation

	hasFactors bool // whether a user in the file has a second factor
	uncertain  int  // see wire.ImportReport.Uncertain

	invalidEmailUsers []string // the users who have a malformed email address
}

// finish adds the server's report and the interpretation of the file.
func (r *userImportResult) finish(report wire.ImportReport, interpretation userfile.Interpretation) {
	r.Added, r.Replaced, r.Existing, r.Failed = report.Created, report.Replaced, report.Existing, r.Failed+report.Failed
	r.Interpretation, r.uncertain = interpretation, report.Uncertain
	if len(r.invalidEmailUsers) > 0 {
		r.Warnings = append(r.Warnings, userfile.Finding{Text: warningInvalidEmail, Users: r.invalidEmailUsers})
	}
	for _, e := range report.Errors { // the server's line numbers equal the entry numbers in the input file
		r.Errors = append(r.Errors, importFailure{e.Line, fmt.Sprintf("entry %d: %s", e.Line, e.Message)})
	}
	slices.SortStableFunc(r.Errors, func(a, b importFailure) int { return a.Entry - b.Entry })
}

// add adds the result of another file to r.
func (r *userImportResult) add(file string, other *userImportResult) {
	r.Added, r.Replaced, r.Existing, r.Failed = r.Added+other.Added, r.Replaced+other.Replaced, r.Existing+other.Existing, r.Failed+other.Failed
	r.Skipped, r.uncertain, r.hasFactors = r.Skipped+other.Skipped, r.uncertain+other.uncertain, r.hasFactors || other.hasFactors
	r.Administrators = append(r.Administrators, other.Administrators...)
	for _, failure := range other.Errors[:min(len(other.Errors), maxReportedImportErrors-len(r.Errors))] {
		r.Errors = append(r.Errors, importFailure{failure.Entry, file + ": " + failure.Message})
	}
	r.Merge(other.Interpretation)
}
