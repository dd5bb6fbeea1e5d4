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

func usersImport(env Env, member *command.Member) *cobra.Command {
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
		Args: command.Wants("FILE"),
	}
	overwrite := cmd.Flags().Bool("overwrite", false, "update existing users with the values in FILE")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
			from, size, err := command.OpenInput(env, args[0])
			if err != nil {
				return err
			}
			defer from.Close() //nolint:errcheck // nothing was written
			return importUsers(ctx, env, c, realm, from, size, *overwrite)
		})
	}
	return cmd
}

func importUsers(ctx context.Context, env Env, c *client.Client, realm string, from io.Reader, size int64, overwrite bool) error {
	var count command.Counter
	next, stop := iter.Pull2(userfile.Read(textfile.NewReader(io.TeeReader(from, &count)), time.Now()))
	defer stop()
	entries := &importLines{next: next, seen: map[string]int{}}
	line := command.NewProgress(env)
	report, err := c.ImportUsers(ctx, realm, entries, overwrite, func(r wire.ImportReport) {
		done := r.Created + r.Replaced + r.Existing + r.Failed + entries.failed
		if size > 0 {
			line.Show("%d users, %d %%", done, 100*count.N/size)
		} else {
			line.Show("%d users", done)
		}
	})
	line.Done()
	failed := report.Failed + entries.failed
	fmt.Fprintf(env.Stderr, "%d added, %d replaced, %d there already, %d failed\n", report.Created, report.Replaced, report.Existing, failed)
	for _, e := range report.Errors { // its lines are our entries
		entries.faults = append(entries.faults, importFault{e.Line, fmt.Sprintf("entry %d: %s", e.Line, e.Message)})
	}
	slices.SortStableFunc(entries.faults, func(a, b importFault) int { return a.entry - b.entry })
	for _, f := range entries.faults {
		fmt.Fprintln(env.Stderr, command.Printable(f.text))
	}
	if more := failed - len(entries.faults); more > 0 {
		fmt.Fprintf(env.Stderr, "and %d more\n", more)
	}
	entries.tell(env.Stderr)
	switch {
	case err != nil:
		return fmt.Errorf("import users: %w; it is safe to run the same import again", err)
	case failed > 0:
		return errors.New("some users were not imported: fix the entries listed above and run the import again")
	}
	return nil
}

// maxImportFaults bounds the faults of a file that are told one by one.
const maxImportFaults = 100

type importFault struct {
	entry int
	text  string
}

// importLines reads as the lines that client.ImportUsers sends: the line of an
// entry has its number, and is empty when the entry cannot be taken.
type importLines struct {
	next  func() (userfile.User, error, bool)
	entry int            // the number of the latest one
	seen  map[string]int // identity.Key of a name to its entry
	line  bytes.Buffer   // what is left of its line

	failed int
	faults []importFault
	nobody int // entries that are no people
	admins []string
	missed []missed
}

// maxMissed bounds the kinds of things that are told to be left out.
const maxMissed = 50

// missed is something that users have in the file, and will not have here.
type missed struct {
	what  string
	users int
	first string // one of them
}

func (l *importLines) Read(p []byte) (int, error) {
	if l.line.Len() == 0 {
		who, err, ok := l.next()
		if !ok {
			return 0, io.EOF
		}
		l.entry++
		if err == nil {
			err = l.put(who)
		}
		switch {
		case errors.Is(err, userfile.ErrNotUser):
			l.nobody++
		case err != nil:
			l.failed++
			if len(l.faults) < maxImportFaults {
				l.faults = append(l.faults, importFault{l.entry, err.Error()})
			}
		}
		l.line.WriteByte('\n')
	}
	return l.line.Read(p)
}

// tell says what was left out of the file.
func (l *importLines) tell(to io.Writer) {
	for _, m := range l.missed {
		fmt.Fprintf(to, "not imported: %s (%d users, such as %s)\n", command.Printable(m.what), m.users, command.Printable(m.first))
	}
	if n := len(l.admins); n > 0 {
		fmt.Fprintf(to, "%d users in the file are administrators of the realm, such as %s\n", n, command.Printable(l.admins[0]))
	}
	if l.nobody > 0 {
		fmt.Fprintf(to, "skipped %d LDAP entries that are not users\n", l.nobody)
	}
}

func (l *importLines) miss(who userfile.User) {
	for _, what := range who.NotImported {
		at := slices.IndexFunc(l.missed, func(m missed) bool { return m.what == what })
		switch {
		case at >= 0:
			l.missed[at].users++
		case len(l.missed) < maxMissed:
			l.missed = append(l.missed, missed{what, 1, who.Name})
		}
	}
}

// put makes the line of a user, or none.
func (l *importLines) put(who userfile.User) error {
	key := identity.Key(identity.StripInvisible(who.Name))
	if first, ok := l.seen[key]; ok {
		return fmt.Errorf("entry %d: user %s is a duplicate of entry %d", l.entry, who.Name, first)
	}
	user := wire.User{Name: who.Name, StableID: who.DirectoryID, Attributes: who.Attributes, Hash: wire.Password(who.Hash), Status: string(who.Status)}
	if who.IsAdmin() {
		user.Admin = &who.Admin
		l.admins = append(l.admins, who.Name)
	}
	text, err := user.MarshalJSON()
	switch {
	case err != nil:
		return fmt.Errorf("entry %d: %w", l.entry, err)
	case len(text) >= client.MaxImportLine:
		return fmt.Errorf("entry %d: the entry exceeds the limit of %d bytes", l.entry, client.MaxImportLine)
	}
	l.seen[key] = l.entry
	l.miss(who)
	l.line.Write(text)
	return nil
}
