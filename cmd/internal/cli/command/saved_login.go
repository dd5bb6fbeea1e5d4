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

// SavedLogin is the record that "sojourn login" stores on this machine for one server. After a
// logout, Session is empty and the other fields provide the defaults for the next login.
type SavedLogin struct {
	Server  string       `json:"server"`
	Realm   string       `json:"realm"`
	Journey string       `json:"journey,omitempty"` // empty for the realm's default journey
	User    string       `json:"user"`
	At      time.Time    `json:"at"`
	Cookie  string       `json:"cookie"` // name of the server's session cookie
	Session wire.TokenID `json:"session,omitempty"`
}

// DisplayName returns the user's name for messages, followed by the realm unless that is the
// top-level realm.
func (l SavedLogin) DisplayName() string {
	if l.Realm == "/" {
		return Printable(l.User)
	}
	return Printable(l.User + " of " + l.Realm)
}

// LoginStore stores the saved logins of the current OS user, in a private directory with one file
// per server.
type LoginStore struct{ dir string }

// LoginStore returns the store of saved logins under e.ConfigDir. Without a ConfigDir, the store is
// empty and cannot save.
func (e Env) LoginStore() LoginStore {
	if e.ConfigDir == "" {
		return LoginStore{}
	}
	return LoginStore{filepath.Join(e.ConfigDir, "sojourn", "logins")}
}

// ErrSessionExposed means that other users of this machine can read the file of a saved login. The
// login is returned together with this error, so that it can be revoked.
var ErrSessionExposed = errors.New("other users of this machine can read your saved session")

var errNoConfigDir = errors.New("cannot save the session without a home directory: set HOME or XDG_CONFIG_HOME, or use the cluster secret with " + EnvSecretFile)

const loginFileExt = ".json"

func (s LoginStore) filePath(server string) string {
	return filepath.Join(s.dir, url.QueryEscape(server)+loginFileExt)
}

// Load returns the saved login for the server URL, or the zero value if there is none.
func (s LoginStore) Load(server string) (SavedLogin, error) {
	if s.dir == "" {
		return SavedLogin{}, nil
	}
	return readLogin(s.filePath(normalizeServerURL(server)))
}

// Latest returns the most recent saved login for any server, or the zero value if there is none. It
// skips unreadable files.
func (s LoginStore) Latest() (latest SavedLogin) {
	files, _ := os.ReadDir(s.dir)
	for _, f := range files {
		if login, _ := readLogin(filepath.Join(s.dir, f.Name())); login.At.After(latest.At) {
			latest = login
		}
	}
	return latest
}

// readLogin reads a saved login from path, and returns the zero value if the file does not exist.
// If other users can read a saved session, it returns the login together with ErrSessionExposed.
func readLogin(path string) (SavedLogin, error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return SavedLogin{}, nil
	}
	if err != nil {
		return SavedLogin{}, fmt.Errorf("open the saved session: %w", err)
	}
	defer f.Close() //nolint:errcheck // the file is only read, so a close error is irrelevant
	info, err := f.Stat()
	if err != nil {
		return SavedLogin{}, fmt.Errorf("open the saved session: %w", err)
	}
	var l SavedLogin
	if json.NewDecoder(f).Decode(&l) != nil { // drop the decoding error, which could quote the session token
		return SavedLogin{}, fmt.Errorf("%s is not a valid session file: delete it and run \"sojourn login\"", path)
	}
	if l.Session != "" && secret.CheckFileMode(info.Mode()) != nil {
		return l, fmt.Errorf("%w: %s; revoke it with: sojourn logout --server %s", ErrSessionExposed, path, l.Server)
	}
	return l, nil
}

// Save stores login atomically, replacing any earlier login for the same server.
func (s LoginStore) Save(login SavedLogin) error {
	if s.dir == "" {
		return errNoConfigDir
	}
	login.Server = normalizeServerURL(login.Server)
	data, err := json.Marshal(login)
	if err != nil {
		return fmt.Errorf("save the session: %w", err)
	}
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return fmt.Errorf("save the session: %w", err)
	}
	f, err := os.CreateTemp(s.dir, "new-") // CreateTemp uses mode 0600, which keeps the token private
	if err != nil {
		return fmt.Errorf("save the session: %w", err)
	}
	_, err = f.Write(data)
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		err = os.Rename(f.Name(), s.filePath(login.Server))
	}
	if err != nil {
		return errors.Join(fmt.Errorf("save the session: %w", err), os.Remove(f.Name()))
	}
	return nil
}

// normalizeServerURL lowercases the host and removes a trailing slash, so that different spellings
// of a server's URL share one saved login.
func normalizeServerURL(server string) string {
	u, err := url.Parse(server)
	if err != nil {
		return server
	}
	u.Host = strings.ToLower(u.Host)
	return strings.TrimSuffix(u.String(), "/")
}
