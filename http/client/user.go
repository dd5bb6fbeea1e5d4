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

// Users yields the users of a realm, sorted by name. An error ends the sequence.
func (c *Client) Users(ctx context.Context, realm string) iter.Seq2[wire.User, error] {
	return queryPages[wire.User](ctx, c, request{path: realmPath(realm) + "/users", query: matchAllQuery(), version: usersVersion})
}

// User returns one user. It returns an *Error with status 404 if the user does not exist.
func (c *Client) User(ctx context.Context, realm, name string) (wire.User, error) {
	return doJSON[wire.User](ctx, c, request{method: http.MethodGet, path: userPath(realm, name), version: usersVersion, admin: true})
}

// UserID returns a user's stable ID, which is never reused for another account. It is empty if the
// server or the user's LDAP directory provides none.
func (c *Client) UserID(ctx context.Context, realm, name string) (string, error) {
	u, err := doJSON[wire.User](ctx, c, request{
		method: http.MethodGet, path: userPath(realm, name), query: url.Values{"_fields": {wire.FieldStableID}}, version: usersVersion, admin: true,
	})
	return u.StableID, err
}

// CreateUser creates a user. It returns an *Error with status 409 if the user already exists.
func (c *Client) CreateUser(ctx context.Context, realm string, u wire.User) error {
	return c.createUser(ctx, realm, u, url.Values{"_action": {"create"}})
}

func (c *Client) createUser(ctx context.Context, realm string, u wire.User, query url.Values) error {
	body, err := u.MarshalJSON()
	if err != nil {
		return err
	}
	_, err = c.doChecked(ctx, request{
		method: http.MethodPost, path: realmPath(realm) + "/users", query: query,
		version: usersVersion, admin: true, body: body,
	})
	return err
}

// UpdateUser changes the fields that are set in u on an existing user: attributes (an empty list
// removes an attribute), status and password. It returns an *Error with status 404 if the user does
// not exist.
func (c *Client) UpdateUser(ctx context.Context, realm string, u wire.User) (wire.User, error) {
	return c.updateUser(ctx, realm, "", u, nil)
}

// SetPassword sets a user's password. The user's sessions end, unless keepSessions is true or the
// realm is configured to keep them.
func (c *Client) SetPassword(ctx context.Context, realm, name string, password wire.Password, keepSessions bool) error {
	return c.setPassword(ctx, realm, wire.User{Name: name, Password: password}, keepSessions)
}

// SetTemporaryPassword is like SetPassword, but the user must change the password at the next
// login.
func (c *Client) SetTemporaryPassword(ctx context.Context, realm, name string, password wire.Password, keepSessions bool) error {
	return c.setPassword(ctx, realm, wire.User{Name: name, Password: password, Attributes: map[string][]string{"pwdReset": {"TRUE"}}}, keepSessions)
}

// setPassword sets the password in u for the existing user u.Name. If keepSessions is set, the
// user's sessions are not revoked.
func (c *Client) setPassword(ctx context.Context, realm string, u wire.User, keepSessions bool) error {
	query := url.Values{}
	if keepSessions {
		query.Set("keepSessions", "true")
	}
	_, err := c.updateUser(ctx, realm, "", u, query)
	return err
}

// PatchUser applies patch operations to individual attributes of the user as currently stored, and
// returns the updated user.
func (c *Client) PatchUser(ctx context.Context, realm, name string, patch ...wire.PatchOperation) (wire.User, error) {
	return c.PatchUserIfMatch(ctx, realm, name, "", patch...)
}

// PatchUserIfMatch is like PatchUser, but fails with status 412 unless the user has the revision rev.
// An empty rev matches any revision.
func (c *Client) PatchUserIfMatch(ctx context.Context, realm, name, rev string, patch ...wire.PatchOperation) (wire.User, error) {
	body, err := amjson.Marshal(patch)
	if err != nil {
		return wire.User{}, err
	}
	return doJSON[wire.User](ctx, c, request{method: http.MethodPatch, path: userPath(realm, name), version: usersVersion, admin: true, body: body, header: optionalIfMatch(rev)})
}

// Devices lists a user's registered devices of one kind, such as passkeys.
func (c *Client) Devices(ctx context.Context, realm, name string, kind wire.DeviceKind) ([]wire.Device, error) {
	return fetchResults[wire.Device](ctx, c, request{method: http.MethodGet, path: userPath(realm, name) + "/" + kind.Path(), query: matchAllQuery(), version: usersVersion})
}

// RemoveDevice deletes one of a user's devices. It returns an *Error with status 404 if the device
// does not exist.
func (c *Client) RemoveDevice(ctx context.Context, realm, name string, kind wire.DeviceKind, id string) error {
	return c.removeDevice(ctx, realm, name, kind, id, nil)
}

func (c *Client) removeDevice(ctx context.Context, realm, name string, kind wire.DeviceKind, id string, query url.Values) error {
	_, err := c.doChecked(ctx, request{
		method: http.MethodDelete, path: userPath(realm, name) + "/" + kind.Path() + "/" + url.PathEscape(id), query: query, version: usersVersion, admin: true,
	})
	return err
}

// updateUser changes the fields that are set in u for the existing user u.Name, and returns the
// updated user. It never creates a user.
func (c *Client) updateUser(ctx context.Context, realm, rev string, u wire.User, query url.Values) (wire.User, error) {
	body, err := u.MarshalJSON()
	if err != nil {
		return wire.User{}, err
	}
	return doJSON[wire.User](ctx, c, request{
		method: http.MethodPut, path: userPath(realm, u.Name), version: usersVersion, admin: true, body: body,
		query: query, header: ifMatchHeader(rev),
	})
}

// DeleteUser deletes a user and ends the user's sessions.
func (c *Client) DeleteUser(ctx context.Context, realm, name string) error {
	_, err := c.doChecked(ctx, request{method: http.MethodDelete, path: userPath(realm, name), version: usersVersion, admin: true})
	return err
}

// Limits on one batch of a user import, so that each request finishes within the server's request
// timeout. A password that the server must hash takes far longer to import than an existing hash.
const (
	maxBatchBytes   = 512 << 10
	maxBatchCost    = 2000 // total cost of a batch, where an ordinary line costs 1
	hashingLineCost = 40   // cost of a line that makes the server compute a password hash
)

// mayNeedHashing reports whether one line of a user import may make the server compute a password
// hash, which is slow. That is the case if the line has a plaintext password, or a hash in a format
// that is often weak.
func mayNeedHashing(line []byte) bool {
	line = bytes.ToLower(line)
	return slices.ContainsFunc([]string{`password"`, `"_hash":"{`, `"_hash":"$pbkdf2`, `"_hash":"$1$`, `"_hash":"$apr1$`, `"_hash":"$5$`, `"_hash":"$6$`}, func(part string) bool {
		return bytes.Contains(line, []byte(part))
	})
}

// importCost returns how much one line counts toward maxBatchCost.
func importCost(line []byte) int {
	if mayNeedHashing(line) {
		return hashingLineCost
	}
	return 1
}

// CutImportBatch splits the input of ImportUsers after the lines that fit into one request.
func CutImportBatch(lines []byte) (batch, rest []byte) {
	end, cost := 0, 0
	for line := range bytes.Lines(lines) {
		if cost += importCost(line); end > 0 && (cost > maxBatchCost || end+len(line) > maxBatchBytes) {
			break
		}
		end += len(line)
	}
	return lines[:end], lines[end:]
}

// MaxImportLine is the maximum length of one line of a user import in bytes, including the newline.
const MaxImportLine = 256 << 10

// ErrLine means that a line of a user import exceeds MaxImportLine.
var ErrLine = errors.New("client: a line is too long for a user")

// ImportUsers imports users from r, which has one JSON-encoded wire.User per line. It sends them in
// batches of limited size and returns the combined report. Empty lines are skipped but count toward
// line numbers. If progress is not nil, it is called with the running totals after each batch.
//
// After an error, the report covers the batches that completed. The whole import can safely be
// repeated, because existing users are left unchanged unless overwrite is set.
func (c *Client) ImportUsers(ctx context.Context, realm string, r io.Reader, overwrite bool, progress func(wire.ImportReport)) (wire.ImportReport, error) {
	return c.ImportUsersWith(ctx, realm, r, ImportOptions{Overwrite: overwrite}, progress)
}

// ImportUsersWith is like ImportUsers, with further options.
func (c *Client) ImportUsersWith(ctx context.Context, realm string, r io.Reader, options ImportOptions, progress func(wire.ImportReport)) (wire.ImportReport, error) {
	var total wire.ImportReport
	var batch bytes.Buffer
	firstLine, batchLines, batchCost := 1, 0, 0
	flush := func() error {
		if batchLines == 0 {
			return nil
		}
		report, err := c.importBatch(ctx, realm, batch.Bytes(), options)
		if err != nil {
			return err
		}
		mergeImportReport(&total, report, firstLine)
		if progress != nil {
			progress(total)
		}
		firstLine += batchLines
		batchLines, batchCost = 0, 0
		batch.Reset()
		return nil
	}
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, MaxImportLine)
	for lines.Scan() {
		cost := importCost(lines.Bytes())
		if batchCost+cost > maxBatchCost || batch.Len()+len(lines.Bytes()) > maxBatchBytes {
			if err := flush(); err != nil {
				return total, err
			}
		}
		batch.Write(lines.Bytes())
		batch.WriteByte('\n')
		batchLines++
		batchCost += cost
	}
	switch err := lines.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return total, fmt.Errorf("%w: line %d", ErrLine, firstLine+batchLines)
	case err != nil:
		return total, fmt.Errorf("client: read users: %w", err)
	}
	return total, flush()
}

// ExportUsers yields the users of a realm, sorted by name, in the form that ImportUsers accepts. If
// includeSecrets is set, it includes password hashes and devices. An error ends the sequence and
// means that the export is incomplete. Older servers respond with an *Error with status 501.
//
// With Config.Retry, an interrupted export continues after the last user that it yielded.
func (c *Client) ExportUsers(ctx context.Context, realm string, includeSecrets bool) iter.Seq2[wire.User, error] {
	return func(yield func(wire.User, error) bool) {
		last := ""
		err := c.cfg.Retry.Do(ctx, func() error {
			skipping := last != ""
			err := c.streamUsers(ctx, realm, includeSecrets, func(u wire.User) bool {
				if skipping {
					skipping = u.Name != last
					return true
				}
				last = u.Name
				return yield(u, nil)
			})
			if err == nil && skipping {
				return fmt.Errorf("client: export users: cannot continue after user %q, who was deleted meanwhile: export again", last)
			}
			return err
		})
		if err != nil {
			yield(wire.User{}, err)
		}
	}
}

// streamUsers requests an export and calls visit for each user, until visit returns false.
func (c *Client) streamUsers(ctx context.Context, realm string, includeSecrets bool, visit func(wire.User) bool) error {
	body, err := c.openStream(ctx, request{
		method: http.MethodPost, path: realmPath(realm) + "/users", version: usersVersion, admin: true,
		query: url.Values{"_action": {"export"}, "secrets": {strconv.FormatBool(includeSecrets)}},
	})
	if err != nil {
		return err
	}
	defer func() { _ = body.Close() }()
	lines := bufio.NewScanner(body)
	lines.Buffer(nil, maxResponseBytes)
	for lines.Scan() {
		var u wire.User
		if err := u.UnmarshalJSON(lines.Bytes()); err != nil {
			if lines.Err() != nil { // the interruption truncated this line
				break
			}
			return fmt.Errorf("client: export users: %w", err)
		}
		if !visit(u) {
			return nil
		}
	}
	if err := lines.Err(); err != nil {
		return fmt.Errorf("client: export users: the response was interrupted: %w", err)
	}
	return nil
}

const maxImportErrors = 100

// mergeImportReport adds the report of one batch to total. firstLine is the batch's first line
// number in the whole input, and is used to adjust the line numbers of errors.
func mergeImportReport(total *wire.ImportReport, batch wire.ImportReport, firstLine int) {
	total.Created += batch.Created
	total.Replaced += batch.Replaced
	total.Existing += batch.Existing
	total.Uncertain += batch.Uncertain
	total.Failed += batch.Failed
	for _, e := range batch.Errors {
		if len(total.Errors) < maxImportErrors {
			e.Line += firstLine - 1
			total.Errors = append(total.Errors, e)
		}
	}
}
