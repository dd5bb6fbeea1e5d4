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

	"sojourn/actors/identity"
	"sojourn/actors/userfile"
	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/textfile"
	"sojourn/http/client"
	"sojourn/http/wire"
)

func usersImport(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "import FILE", Short: "Import users, with the password hashes they have",
		Long: `Import users from FILE ("-" for the standard input) into a realm. Users that
exist stay as they are. FILE is

  JSON   objects one after the other, a list of them, or an answer or export that has
         one: {"result":[...]} of AM and IDM, {"users":[...]} of Keycloak, SCIM's
  LDIF   as slapcat, ldapsearch and ldifde write it
  CSV    as spreadsheets save it, with a column userName, username, login, uid or
         sAMAccountName; titles may stand above the header, whose usual words are
         known in German, French, Spanish and Italian as well

An object with "name" and no other name is Sojourn's own form, as "users export" writes it. It has
these members only:

  {"name":"bob","attributes":{"mail":["bob@example.com"]},"hash":"$2b$10$...","status":"active"}

and "admin":true for who may administer the realm and all below it. No other form gives a role.

Any other user is as AM, IDM, Keycloak, Django, Auth0, Okta, SCIM or a directory shows it:

  {"userName":"bob","mail":"bob@example.com","password":"{BCRYPT}$2b$10$...","accountStatus":"active"}
  {"username":"bob","email":"bob@example.com","firstName":"Bob","enabled":false}

  name      userName, username, login, uid, sAMAccountName or _id, the first that is there
  hash      password, passwordHash, userPassword or _hash, or Keycloak's credentials
  inactive  who cannot log in there: enabled, active or is_active is false; disabled,
            blocked, suspended or nsAccountLock is true; accountStatus or status says so;
            userAccountControl has that bit; the account has run out
  mail, givenName, sn, cn
            also email, firstName, lastName, surname, fullName and the like
  left out  what belongs to the other store, and other members that begin with "_"

All else becomes attributes. What is no text, second factors, and actions that are asked
for at the next login are not taken over; the command names them.

A hash is argon2, bcrypt, scrypt or PBKDF2 in its usual text, {SSHA} or one of its
family, or as ForgeRock's directories, OpenLDAP, Django, Spring, ASP.NET, Atlassian's
products, passlib or Werkzeug write it. Weak ones are hashed again. Passwords in clear or
encrypted are refused ("sojourn users passwd" sets one).

With --overwrite users that exist get what FILE names, and keep the rest: who has no hash
in it keeps the password. An empty value names nothing, nor does a hash that was imported before: a password that was
changed here stays. A new hash ends the user's sessions, remember-me cookies and tokens.

The attribute entryUUID is the user's ID, which applications may know as "sub". Without it,
a new user gets a random ID. An entry with the ID of another user fails. With --overwrite,
an entry whose ID differs from that of the existing user is another account: the existing
one is deleted with its password and devices. LDIF sets the ID of new users only.

An entry that cannot be taken is named, and does not keep the others out; the exit
code is then 1. Of entries with the same name the first is taken.`,
		Args: command.Wants("FILE"),
	}
	overwrite := cmd.Flags().Bool("overwrite", false, "give users that exist what FILE names")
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
		return fmt.Errorf("import users: %w; it may be repeated as a whole", err)
	case failed > 0:
		return errors.New("some users were not imported")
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
		case errors.Is(err, userfile.ErrNobody):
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
		fmt.Fprintf(to, "not taken over: %s, of %d users, such as %s\n", command.Printable(m.what), m.users, command.Printable(m.first))
	}
	if n := len(l.admins); n > 0 {
		fmt.Fprintf(to, "%d of the file's users may administer the realm, such as %s\n", n, command.Printable(l.admins[0]))
	}
	if l.nobody > 0 {
		fmt.Fprintf(to, "%d entries of the directory are no people\n", l.nobody)
	}
}

func (l *importLines) miss(who userfile.User) {
	for _, what := range who.Missed {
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
	key := identity.Key(identity.Unmarked(who.Name))
	if first, ok := l.seen[key]; ok {
		return fmt.Errorf("entry %d: user %s stands in entry %d already", l.entry, who.Name, first)
	}
	user := wire.User{Name: who.Name, StableID: who.DirectoryID, Attributes: who.Attributes, Hash: wire.Password(who.Hash), Status: string(who.Status)}
	if who.Administers() {
		user.Admin = &who.Admin
		l.admins = append(l.admins, who.Name)
	}
	text, err := user.MarshalJSON()
	switch {
	case err != nil:
		return fmt.Errorf("entry %d: %w", l.entry, err)
	case len(text) >= client.MaxImportLine:
		return fmt.Errorf("entry %d: it has more than %d bytes", l.entry, client.MaxImportLine)
	}
	l.seen[key] = l.entry
	l.miss(who)
	l.line.Write(text)
	return nil
}
