package command

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"sojourn/cmd/internal/secret"
	"sojourn/http/wire"
)

// Login is how somebody has logged in at a server from this machine, by "sojourn login". After
// a logout it has no Session, and says how to log in there again.
type Login struct {
	Server  string       `json:"server"`
	Realm   string       `json:"realm"`
	Journey string       `json:"journey,omitempty"` // empty for the realm's own
	User    string       `json:"user"`
	At      time.Time    `json:"at"`
	Cookie  string       `json:"cookie"` // what the server calls its session cookie
	Session wire.TokenID `json:"session,omitempty"`
}

// Who is the person, for messages.
func (l Login) Who() string {
	if l.Realm == "/" {
		return Printable(l.User)
	}
	return Printable(l.User + " of " + l.Realm)
}

// Logins are those of this machine's user: a folder with a file for each server, which nobody
// else can read.
type Logins struct{ folder string }

// Logins are those of the user who runs the command.
func (e Env) Logins() Logins {
	if e.ConfigDir == "" {
		return Logins{}
	}
	return Logins{filepath.Join(e.ConfigDir, "sojourn", "logins")}
}

// ErrExposed says that others may know a login, which is returned with it.
var ErrExposed = errors.New("other users of this machine can read your saved session")

var errNoFolder = errors.New("cannot save the session without a home directory: set HOME or XDG_CONFIG_HOME, or use the cluster secret with " + EnvSecretFile)

const loginFile = ".json"

func (l Logins) file(server string) string {
	return filepath.Join(l.folder, url.QueryEscape(server)+loginFile)
}

// Of is the login at a server, the zero value for none.
func (l Logins) Of(server string) (Login, error) {
	if l.folder == "" {
		return Login{}, nil
	}
	return readLogin(l.file(sameServer(server)))
}

// Last is the latest login of all, the zero value for none. What cannot be read is none.
func (l Logins) Last() (last Login) {
	files, _ := os.ReadDir(l.folder)
	for _, f := range files {
		if one, _ := readLogin(filepath.Join(l.folder, f.Name())); one.At.After(last.At) {
			last = one
		}
	}
	return last
}

func readLogin(path string) (Login, error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return Login{}, nil
	}
	if err != nil {
		return Login{}, fmt.Errorf("open the saved session: %w", err)
	}
	defer f.Close() //nolint:errcheck // nothing was written
	info, err := f.Stat()
	if err != nil {
		return Login{}, fmt.Errorf("open the saved session: %w", err)
	}
	var l Login
	if json.NewDecoder(f).Decode(&l) != nil { // whose error could quote it
		return Login{}, fmt.Errorf("%s is not a valid session file: delete it and run \"sojourn login\"", path)
	}
	if l.Session != "" && secret.CheckMode(info.Mode()) != nil {
		return l, fmt.Errorf("%w: %s; revoke it with: sojourn logout --server %s", ErrExposed, path, l.Server)
	}
	return l, nil
}

// Keep keeps a login in the place of an earlier one at the same server.
func (l Logins) Keep(one Login) error {
	if l.folder == "" {
		return errNoFolder
	}
	one.Server = sameServer(one.Server)
	text, err := json.Marshal(one)
	if err != nil {
		return fmt.Errorf("save the session: %w", err)
	}
	if err := os.MkdirAll(l.folder, 0o700); err != nil {
		return fmt.Errorf("save the session: %w", err)
	}
	f, err := os.CreateTemp(l.folder, "new-") // which nobody else can read
	if err != nil {
		return fmt.Errorf("save the session: %w", err)
	}
	_, err = f.Write(text)
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		err = os.Rename(f.Name(), l.file(one.Server))
	}
	if err != nil {
		return errors.Join(fmt.Errorf("save the session: %w", err), os.Remove(f.Name()))
	}
	return nil
}

// sameServer is how a server's URL is written where people write it in several ways.
func sameServer(server string) string {
	u, err := url.Parse(server)
	if err != nil {
		return server
	}
	u.Host = strings.ToLower(u.Host)
	return strings.TrimSuffix(u.String(), "/")
}
