package client

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"net/http"
	"net/url"

	"sojourn/http/wire"
	"sojourn/internal/amjson"
)

const groupsVersion = "4.0"

func groupPath(realm, name string) string {
	return realmPath(realm) + "/groups/" + url.PathEscape(name)
}

// Groups yields the groups of a realm, sorted by name. An error ends the sequence. It is an *Error
// with status 409 if the realm's users are in an LDAP directory.
func (c *Client) Groups(ctx context.Context, realm string) iter.Seq2[wire.Group, error] {
	return queryPages[wire.Group](ctx, c, request{path: realmPath(realm) + "/groups", query: matchAllQuery(), version: groupsVersion})
}

// Group returns one group. It returns an *Error with status 404 if the group does not exist.
func (c *Client) Group(ctx context.Context, realm, name string) (wire.Group, error) {
	return doJSON[wire.Group](ctx, c, request{method: http.MethodGet, path: groupPath(realm, name), version: groupsVersion, admin: true})
}

// CreateGroup creates a group. It returns an *Error with status 409 if the group already exists.
func (c *Client) CreateGroup(ctx context.Context, realm, name string, fields wire.GroupFields) (wire.Group, error) {
	body, err := amjson.Marshal(struct {
		wire.GroupFields
		Name string `json:"username"`
	}{fields, name})
	if err != nil {
		return wire.Group{}, err
	}
	return doJSON[wire.Group](ctx, c, request{
		method: http.MethodPost, path: realmPath(realm) + "/groups", query: url.Values{"_action": {"create"}}, version: groupsVersion, admin: true, body: body,
	})
}

// UpdateGroup changes an existing group. It returns an *Error with status 404 if there is none.
func (c *Client) UpdateGroup(ctx context.Context, realm, name string, fields wire.GroupFields) (wire.Group, error) {
	g, _, err := c.putGroup(ctx, realm, name, fields, map[string]string{"If-Match": "*"})
	return g, err
}

// PutGroup creates or changes a group, and reports whether it was created.
func (c *Client) PutGroup(ctx context.Context, realm, name string, fields wire.GroupFields) (g wire.Group, created bool, err error) {
	return c.putGroup(ctx, realm, name, fields, nil)
}

func (c *Client) putGroup(ctx context.Context, realm, name string, fields wire.GroupFields, header map[string]string) (g wire.Group, created bool, err error) {
	body, err := amjson.Marshal(fields)
	if err != nil {
		return g, false, err
	}
	resp, err := c.doChecked(ctx, request{
		method: http.MethodPut, path: groupPath(realm, name), header: header, version: groupsVersion, admin: true, idempotent: true, body: body,
	})
	if err != nil {
		return g, false, err
	}
	if err := json.Unmarshal(resp.body, &g); err != nil {
		return g, false, fmt.Errorf("client: decode the group: %w", err)
	}
	return g, resp.status == http.StatusCreated, nil
}

// DeleteGroup removes all members from a group and deletes it. If it fails after the server has
// started, the server finishes the deletion by itself.
func (c *Client) DeleteGroup(ctx context.Context, realm, name string) error {
	return c.removeGroup(ctx, realm, name, request{method: http.MethodDelete})
}

// RenameGroup renames a group, which keeps its ID and members. If it fails after the server has
// started, the server finishes the rename by itself.
func (c *Client) RenameGroup(ctx context.Context, realm, name, newName string) error {
	body, err := amjson.Marshal(map[string]string{"name": newName})
	if err != nil {
		return err
	}
	return c.removeGroup(ctx, realm, name, request{method: http.MethodPost, query: url.Values{"_action": {"rename"}}, body: body})
}

// removeGroup repeats a request to delete or rename a group until the server has finished. The
// request names the group's revision, so a repetition cannot affect a later group of that name.
func (c *Client) removeGroup(ctx context.Context, realm, name string, req request) error {
	g, err := c.Group(ctx, realm, name)
	if err != nil {
		return err
	}
	req.path, req.version, req.admin, req.header = groupPath(realm, name), groupsVersion, true, map[string]string{"If-Match": g.Rev}
	started, sent := g.Deleting || g.RenamingTo != "", false
	return c.cfg.Retry.Do(ctx, func() error {
		for {
			resp, err := c.doChecked(ctx, req)
			if (started || sent) && IsStatus(err, http.StatusNotFound) || started && IsStatus(err, http.StatusPreconditionFailed) {
				return nil // the server has finished by itself
			}
			if sent = true; err != nil || resp.status != http.StatusAccepted {
				return err
			}
			started = true
		}
	})
}

// GroupMembers yields the members of a group, sorted by name. An error ends the sequence.
func (c *Client) GroupMembers(ctx context.Context, realm, name string) iter.Seq2[wire.Membership, error] {
	return queryPages[wire.Membership](ctx, c, request{path: groupPath(realm, name) + "/members", query: matchAllQuery(), version: groupsVersion})
}

// UserGroups lists the groups that a user is a member of.
func (c *Client) UserGroups(ctx context.Context, realm, username string) ([]wire.Membership, error) {
	return fetchResults[wire.Membership](ctx, c, request{method: http.MethodGet, path: userPath(realm, username) + "/groups", query: matchAllQuery(), version: usersVersion})
}

// AddGroupMember adds a user to an existing group. It succeeds if the user is already a member.
func (c *Client) AddGroupMember(ctx context.Context, realm, group, username string) error {
	return c.changeGroupMember(ctx, http.MethodPut, realm, group, username)
}

// RemoveGroupMember removes a user from a group. It succeeds if the user is not a member.
func (c *Client) RemoveGroupMember(ctx context.Context, realm, group, username string) error {
	return c.changeGroupMember(ctx, http.MethodDelete, realm, group, username)
}

func (c *Client) changeGroupMember(ctx context.Context, method, realm, group, username string) error {
	_, err := c.doChecked(ctx, request{
		method: method, path: groupPath(realm, group) + "/members/" + url.PathEscape(username), version: groupsVersion, admin: true, idempotent: true,
	})
	return err
}
