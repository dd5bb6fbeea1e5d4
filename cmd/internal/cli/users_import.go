package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/textfile"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/userfile"
)

func newUsersImportCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "import FILE", Short: "Import users with their password hashes",
		Long: `Import users from FILE ("-" for standard input) into a realm. Existing users are skipped
unless you pass --overwrite. The format is detected automatically:

  JSON   a sequence or array of objects, an AM or IDM response ({"result":[...]}),
         a Keycloak export ({"users":[...]}), or a SCIM response
  LDIF   the output of slapcat, ldapsearch or ldifde
  CSV    a table with a column userName, username, login, uid or sAMAccountName;
         title rows may precede the header, and common column names are also
         recognized in German, French, Spanish and Italian

Sojourn's own import format is the one that "sojourn users export" writes. A JSON object is
read in Sojourn's format if it has "name" and no other username field.

  {"name":"bob","attributes":{"mail":["bob@example.com"]},"hash":"$2b$10$...","status":"active"}

In Sojourn's own import format, the optional field "admin":true makes the user an
administrator of the realm and its sub-realms. Other formats cannot assign a role.

The import also reads user records from PingAM, PingIDM, Keycloak, Django, Auth0, Okta, SCIM
and LDAP.

  {"userName":"bob","mail":"bob@example.com","password":"{BCRYPT}$2b$10$...","accountStatus":"active"}
  {"username":"bob","email":"bob@example.com","firstName":"Bob","enabled":false}

Fields from other systems are mapped to Sojourn's fields.

  name       the first of userName, username, login, uid, sAMAccountName and _id
  hash       password, passwordHash, userPassword, _hash, or Keycloak's credentials
  inactive   if enabled, active or is_active is false; if disabled, blocked, suspended or
             nsAccountLock is true; if accountStatus, status or userAccountControl marks
             the account as disabled; or if the account has expired
  profile    email, firstName, lastName, surname, fullName and similar fields become
             mail, givenName, sn and cn
  ignored    the source system's internal fields, and other fields that start with "_"

Fields without a mapping become user attributes. The import skips and reports second
factors, actions required at the next login, and values that are not text.

You can import argon2, bcrypt, scrypt, PBKDF2 and {SSHA}-family password hashes. Password
hashes can be in their standard encoding, or in the encoding of ForgeRock DS, OpenLDAP,
Django, Spring, ASP.NET, Atlassian products, passlib and Werkzeug. Weak hashes are hashed
again. Plaintext and encrypted passwords are rejected; set such passwords with "sojourn
users passwd".

With --overwrite, the values in FILE replace those of existing users, and attributes that
FILE omits stay unchanged. Empty values are ignored. If FILE has no password hash for a
user, the user keeps the current password. Importing the same password hash a second time
also leaves the current password unchanged. Importing a new password hash revokes the user's
sessions, remember-me cookies and tokens.

The attribute entryUUID is the user's ID, which applications may receive as the "sub" claim.
A new user who is imported without entryUUID gets a random ID. The import rejects an entry
whose entryUUID already belongs to another user. With --overwrite, an entry with an existing
username but a different ID replaces that account, and the old password and devices are
deleted. An LDIF import never changes the ID of an existing user.

Invalid entries are reported and make the exit code 1, but the other entries are still
imported. If several entries in FILE have the same username, only the first entry is
imported.`,
		Args: command.RequireArgs("FILE"),
	}
	overwrite := cmd.Flags().Bool("overwrite", false, "update existing users with the values in FILE")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
			input, size, err := command.OpenInput(env, args[0])
			if err != nil {
				return err
			}
			defer input.Close() //nolint:errcheck // the file is only read, so a failed Close loses no data
			return importUsers(ctx, env, c, realm, input, size, *overwrite)
		})
	}
	return member.AddRetryFlag(cmd)
}

// importUsers parses users from input, streams them to the server and prints a report. size is the
// input's length in bytes, which is used to show progress if it is positive.
func importUsers(ctx context.Context, env Env, c *client.Client, realm string, input io.Reader, size int64, overwrite bool) error {
	var counter command.CountingWriter
	next, stop := iter.Pull2(userfile.Read(textfile.NewReader(io.TeeReader(input, &counter)), time.Now()))
	defer stop()
	entries := &importReader{next: next, seen: map[string]int{}}
	progress := command.NewProgress(env)
	report, err := c.ImportUsers(ctx, realm, entries, overwrite, func(r wire.ImportReport) {
		done := r.Created + r.Replaced + r.Existing + r.Failed + entries.failed
		if size > 0 {
			progress.Show("%d users, %d %%", done, 100*counter.N/size)
		} else {
			progress.Show("%d users", done)
		}
	})
	progress.Done()
	failed := report.Failed + entries.failed
	fmt.Fprintf(env.Stderr, "%d added, %d replaced, %d there already, %d failed\n", report.Created, report.Replaced, report.Existing, failed)
	if report.Uncertain > 0 {
		fmt.Fprintf(env.Stderr, "up to %d of the users counted as replaced or there already were added by a request that had to be repeated\n", report.Uncertain)
	}
	for _, e := range report.Errors { // the server's line numbers equal the entry numbers in the input file
		entries.failures = append(entries.failures, importFailure{e.Line, fmt.Sprintf("entry %d: %s", e.Line, e.Message)})
	}
	slices.SortStableFunc(entries.failures, func(a, b importFailure) int { return a.entry - b.entry })
	for _, f := range entries.failures {
		fmt.Fprintln(env.Stderr, command.Printable(f.message))
	}
	if more := failed - len(entries.failures); more > 0 {
		fmt.Fprintf(env.Stderr, "and %d more\n", more)
	}
	entries.printSummary(env.Stderr)
	switch {
	case err != nil:
		return fmt.Errorf("import users: %w; it is safe to run the same import again", err)
	case failed > 0:
		return errors.New("some users were not imported: fix the entries listed above and run the import again")
	}
	return nil
}

// maxReportedImportErrors is the maximum number of invalid entries that are reported individually.
const maxReportedImportErrors = 100

// importFailure records why one entry of the input file was not imported.
type importFailure struct {
	entry   int
	message string
}

// importReader is an io.Reader that converts parsed users to the JSON lines that client.ImportUsers
// sends. An invalid or skipped entry becomes an empty line, so that line numbers equal entry
// numbers.
type importReader struct {
	next  func() (userfile.User, error, bool)
	entry int            // number of the entry that was read last, starting at 1
	seen  map[string]int // entry number by normalized username, to detect duplicates
	line  bytes.Buffer   // unread part of the current entry's JSON line

	failed    int
	failures  []importFailure
	nonUsers  int // number of skipped LDAP entries that are not users
	admins    []string
	omissions []importOmission
}

// maxOmissionKinds is the maximum number of different omissions that the import summary lists.
const maxOmissionKinds = 50

// importOmission counts the users in the input file who have one kind of data that cannot be
// imported, such as a second factor.
type importOmission struct {
	description string
	users       int
	exampleUser string // name of the first affected user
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
			r.nonUsers++
		case err != nil:
			r.failed++
			if len(r.failures) < maxReportedImportErrors {
				r.failures = append(r.failures, importFailure{r.entry, err.Error()})
			}
		}
		r.line.WriteByte('\n')
	}
	return r.line.Read(p)
}

// printSummary writes to w which data and entries were not imported, and how many users in the file
// are administrators.
func (r *importReader) printSummary(w io.Writer) {
	for _, omission := range r.omissions {
		fmt.Fprintf(w, "not imported: %s (%d users, such as %s)\n", command.Printable(omission.description), omission.users, command.Printable(omission.exampleUser))
	}
	if n := len(r.admins); n > 0 {
		fmt.Fprintf(w, "%d users in the file are administrators of the realm, such as %s\n", n, command.Printable(r.admins[0]))
	}
	if r.nonUsers > 0 {
		fmt.Fprintf(w, "skipped %d LDAP entries that are not users\n", r.nonUsers)
	}
}

// recordOmissions counts the kinds of data that user has in the input file but that cannot be
// imported.
func (r *importReader) recordOmissions(user userfile.User) {
	for _, description := range user.NotImported {
		at := slices.IndexFunc(r.omissions, func(omission importOmission) bool { return omission.description == description })
		switch {
		case at >= 0:
			r.omissions[at].users++
		case len(r.omissions) < maxOmissionKinds:
			r.omissions = append(r.omissions, importOmission{description, 1, user.Name})
		}
	}
}

// encodeUser writes user as JSON to the line buffer. It writes nothing and returns an error if the
// username is a duplicate or the line would be too long.
func (r *importReader) encodeUser(user userfile.User) error {
	key := identity.Key(identity.StripInvisible(user.Name))
	if first, ok := r.seen[key]; ok {
		return fmt.Errorf("entry %d: user %s is a duplicate of entry %d", r.entry, user.Name, first)
	}
	record := wire.User{Name: user.Name, StableID: user.DirectoryID, Attributes: user.Attributes, Hash: wire.Password(user.Hash), Status: string(user.Status)}
	if user.IsAdmin() {
		record.Admin = &user.Admin
		r.admins = append(r.admins, user.Name)
	}
	encoded, err := record.MarshalJSON()
	switch {
	case err != nil:
		return fmt.Errorf("entry %d: %w", r.entry, err)
	case len(encoded) >= client.MaxImportLine:
		return fmt.Errorf("entry %d: the entry exceeds the limit of %d bytes", r.entry, client.MaxImportLine)
	}
	r.seen[key] = r.entry
	r.recordOmissions(user)
	r.line.Write(encoded)
	return nil
}
