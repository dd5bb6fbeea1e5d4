package client

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"sojourn/http/wire"
	"sojourn/internal/amjson"
)

const usersVersion = "4.0"

func userPath(realm, name string) string { return realmPath(realm) + "/users/" + url.PathEscape(name) }

// Users yields the users of a realm in order of their names. An error ends the
// sequence.
func (c *Client) Users(ctx context.Context, realm string) iter.Seq2[wire.User, error] {
	return pages[wire.User](ctx, c, request{path: realmPath(realm) + "/users", query: everything(), version: usersVersion})
}

// User reads one user; 404 is an *Error.
func (c *Client) User(ctx context.Context, realm, name string) (wire.User, error) {
	return call[wire.User](ctx, c, request{method: http.MethodGet, path: userPath(realm, name), version: usersVersion, admin: true})
}

// UserID returns a user's stable ID. It is empty if the member or the LDAP directory provides none.
func (c *Client) UserID(ctx context.Context, realm, name string) (string, error) {
	u, err := call[wire.User](ctx, c, request{
		method: http.MethodGet, path: userPath(realm, name), query: url.Values{"_fields": {wire.FieldStableID}}, version: usersVersion, admin: true,
	})
	return u.StableID, err
}

// CreateUser stores a new user; one that exists is an *Error of status 409.
func (c *Client) CreateUser(ctx context.Context, realm string, u wire.User) error {
	body, err := u.MarshalJSON()
	if err != nil {
		return err
	}
	_, err = c.must(ctx, request{
		method: http.MethodPost, path: realmPath(realm) + "/users", query: url.Values{"_action": {"create"}},
		version: usersVersion, admin: true, body: body,
	})
	return err
}

// UpdateUser changes what u names about a user that exists: attributes (an
// empty list removes one), status, password. One that does not is an *Error of
// status 404.
func (c *Client) UpdateUser(ctx context.Context, realm string, u wire.User) (wire.User, error) {
	return c.updateUser(ctx, realm, u, nil)
}

// SetPassword gives a user another password. The user's sessions end, unless they are
// kept or the realm keeps them.
func (c *Client) SetPassword(ctx context.Context, realm, name string, password wire.Password, keepSessions bool) error {
	return c.setPassword(ctx, realm, wire.User{Name: name, Password: password}, keepSessions)
}

// SetTemporaryPassword is SetPassword for one that the user has to change at the next login.
func (c *Client) SetTemporaryPassword(ctx context.Context, realm, name string, password wire.Password, keepSessions bool) error {
	return c.setPassword(ctx, realm, wire.User{Name: name, Password: password, Attributes: map[string][]string{"pwdReset": {"TRUE"}}}, keepSessions)
}

func (c *Client) setPassword(ctx context.Context, realm string, u wire.User, keepSessions bool) error {
	query := url.Values{}
	if keepSessions {
		query.Set("keepSessions", "true")
	}
	_, err := c.updateUser(ctx, realm, u, query)
	return err
}

// PatchUser changes single attributes of a user, on what is stored at that moment.
func (c *Client) PatchUser(ctx context.Context, realm, name string, patch ...wire.PatchOperation) (wire.User, error) {
	body, err := amjson.Marshal(patch)
	if err != nil {
		return wire.User{}, err
	}
	return call[wire.User](ctx, c, request{method: http.MethodPatch, path: userPath(realm, name), version: usersVersion, admin: true, body: body})
}

// Devices lists a user's devices of a kind.
func (c *Client) Devices(ctx context.Context, realm, name string, kind wire.DeviceKind) ([]wire.Device, error) {
	return results[wire.Device](ctx, c, request{method: http.MethodGet, path: userPath(realm, name) + "/" + kind.Path(), query: everything(), version: usersVersion})
}

// RemoveDevice takes a device from a user. One that is not there is an *Error of status 404.
func (c *Client) RemoveDevice(ctx context.Context, realm, name string, kind wire.DeviceKind, id string) error {
	_, err := c.must(ctx, request{
		method: http.MethodDelete, path: userPath(realm, name) + "/" + kind.Path() + "/" + url.PathEscape(id), version: usersVersion, admin: true,
	})
	return err
}

func (c *Client) updateUser(ctx context.Context, realm string, u wire.User, query url.Values) (wire.User, error) {
	body, err := u.MarshalJSON()
	if err != nil {
		return wire.User{}, err
	}
	return call[wire.User](ctx, c, request{
		method: http.MethodPut, path: userPath(realm, u.Name), version: usersVersion, admin: true, body: body,
		query: query, header: map[string]string{"If-Match": "*"},
	})
}

// DeleteUser removes a user and ends its sessions.
func (c *Client) DeleteUser(ctx context.Context, realm, name string) error {
	_, err := c.must(ctx, request{method: http.MethodDelete, path: userPath(realm, name), version: usersVersion, admin: true})
	return err
}

// Limits of one request of an import, so that it ends within the server's time
// for a request. A password that the server must hash takes as long as many
// hashes that are brought along.
const (
	importBytes  = 512 << 10
	importWork   = 2000 // lines, those with something to hash counted more often
	passwordWork = 40   // how often
)

// hashes reports whether the server may have to hash what stands in a line: a password, by
// either name, or a hash of a kind that is often weak.
func hashes(line []byte) bool {
	line = bytes.ToLower(line)
	return slices.ContainsFunc([]string{`password"`, `"_hash":"{`, `"_hash":"$pbkdf2`}, func(part string) bool {
		return bytes.Contains(line, []byte(part))
	})
}

// MaxImportLine is how long a line of an import may be, in bytes, its end
// included.
const MaxImportLine = 256 << 10

// ErrLine says that a line of an import is longer than any user.
var ErrLine = errors.New("client: a line is too long for a user")

// ImportUsers stores users from JSON lines, each a wire.User, in requests of
// bounded size, and adds up what became of them. Empty lines are passed over, and
// counted as lines. progress, when not nil, is
// told the report so far after each request. After an error the report is that
// of the requests before; the import may be repeated as a whole, for users that
// are there already stay as they are unless overwrite is set.
func (c *Client) ImportUsers(ctx context.Context, realm string, from io.Reader, overwrite bool, progress func(wire.ImportReport)) (wire.ImportReport, error) {
	var total wire.ImportReport
	var batch bytes.Buffer
	first, inBatch, work := 1, 0, 0
	flush := func() error {
		if inBatch == 0 {
			return nil
		}
		report, err := c.importBatch(ctx, realm, batch.Bytes(), overwrite)
		if err != nil {
			return err
		}
		add(&total, report, first)
		if progress != nil {
			progress(total)
		}
		first += inBatch
		inBatch, work = 0, 0
		batch.Reset()
		return nil
	}
	lines := bufio.NewScanner(from)
	lines.Buffer(nil, MaxImportLine)
	for lines.Scan() {
		cost := 1
		if hashes(lines.Bytes()) {
			cost = passwordWork
		}
		if work+cost > importWork || batch.Len()+len(lines.Bytes()) > importBytes {
			if err := flush(); err != nil {
				return total, err
			}
		}
		batch.Write(lines.Bytes())
		batch.WriteByte('\n')
		inBatch++
		work += cost
	}
	switch err := lines.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return total, fmt.Errorf("%w: line %d", ErrLine, first+inBatch)
	case err != nil:
		return total, fmt.Errorf("client: read users: %w", err)
	}
	return total, flush()
}

// ExportUsers yields the users of a realm in order of their names, as ImportUsers takes them: with
// hashes and devices if secrets is set. An error ends the sequence, and then it is not whole. An
// earlier release of the server answers with an Error of status 501.
func (c *Client) ExportUsers(ctx context.Context, realm string, secrets bool) iter.Seq2[wire.User, error] {
	return func(yield func(wire.User, error) bool) {
		body, err := c.open(ctx, request{
			method: http.MethodPost, path: realmPath(realm) + "/users", version: usersVersion, admin: true,
			query: url.Values{"_action": {"export"}, "secrets": {strconv.FormatBool(secrets)}},
		})
		if err != nil {
			yield(wire.User{}, err)
			return
		}
		defer func() { _ = body.Close() }()
		lines := bufio.NewScanner(body)
		lines.Buffer(nil, maxAnswer)
		for lines.Scan() {
			var u wire.User
			if err := u.UnmarshalJSON(lines.Bytes()); err != nil {
				yield(u, fmt.Errorf("client: export users: %w", err))
				return
			}
			if !yield(u, nil) {
				return
			}
		}
		if err := lines.Err(); err != nil {
			yield(wire.User{}, fmt.Errorf("client: export users: the response was interrupted: %w", err))
		}
	}
}

func (c *Client) importBatch(ctx context.Context, realm string, lines []byte, overwrite bool) (wire.ImportReport, error) {
	query := url.Values{"_action": {"import"}}
	if overwrite {
		query.Set("overwrite", "true")
	}
	return call[wire.ImportReport](ctx, c, request{
		method: http.MethodPost, path: realmPath(realm) + "/users", query: query, version: usersVersion, admin: true,
		body: lines, contentType: "application/x-ndjson",
	})
}

const maxErrors = 100

// add adds the report of a batch whose first line is line number first.
func add(total *wire.ImportReport, batch wire.ImportReport, first int) {
	total.Created += batch.Created
	total.Replaced += batch.Replaced
	total.Existing += batch.Existing
	total.Failed += batch.Failed
	for _, e := range batch.Errors {
		if len(total.Errors) < maxErrors {
			e.Line += first - 1
			total.Errors = append(total.Errors, e)
		}
	}
}
