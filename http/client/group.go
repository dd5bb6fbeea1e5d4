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

// GroupsPage returns one page of the groups whose names or descriptions contain text, and the cursor of
// the next page, which is empty after the last.
func (c *Client) GroupsPage(ctx context.Context, realm, text, cursor string, size int) (groups []wire.Group, next string, err error) {
	query := matchAllQuery()
	if text != "" {
		query.Set("_queryFilter", "_id co "+quoteFilterValue(text)+" or description co "+quoteFilterValue(text))
	}
	return fetchPageAt[wire.Group](ctx, c, request{path: realmPath(realm) + "/groups", query: query, version: groupsVersion}, cursor, size)
}

// GroupUsage returns what depends on a group's name.
func (c *Client) GroupUsage(ctx context.Context, realm, name string) (wire.GroupUsage, error) {
	return doJSON[wire.GroupUsage](ctx, c, request{method: http.MethodGet, path: groupPath(realm, name) + "/usage", version: groupsVersion, admin: true})
}

// UserGroupUsage is like GroupUsage for all groups of a user.
func (c *Client) UserGroupUsage(ctx context.Context, realm, username string) (wire.GroupUsage, error) {
	return doJSON[wire.GroupUsage](ctx, c, request{method: http.MethodGet, path: userPath(realm, username) + "/groups/usage", version: groupsVersion, admin: true})
}

// Group returns one group. It returns an *Error with status 404 if the group does not exist.
func (c *Client) Group(ctx context.Context, realm, name string) (wire.Group, error) {
	return doJSON[wire.Group](ctx, c, request{method: http.MethodGet, path: groupPath(realm, name), version: groupsVersion, admin: true})
}

// GroupWithoutMembers is like Group, but the server does not read the list of the group's users.
func (c *Client) GroupWithoutMembers(ctx context.Context, realm, name string) (wire.Group, error) {
	query := url.Values{"_fields": {"username,realm,cn,description,_stableId,_memberCount,_role,_deleting,_renamingTo"}}
	return doJSON[wire.Group](ctx, c, request{method: http.MethodGet, path: groupPath(realm, name), query: query, version: groupsVersion, admin: true})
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
	return c.UpdateGroupIfMatch(ctx, realm, name, "", fields)
}

// UpdateGroupIfMatch is like UpdateGroup, but fails with status 412 unless the group has the revision rev.
func (c *Client) UpdateGroupIfMatch(ctx context.Context, realm, name, rev string, fields wire.GroupFields) (wire.Group, error) {
	g, _, err := c.putGroup(ctx, realm, name, fields, ifMatchHeader(rev))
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

// DeleteGroup removes all users from a group and deletes it. If it fails after the server has started,
// the server finishes the deletion by itself.
func (c *Client) DeleteGroup(ctx context.Context, realm, name string) error {
	return c.removeGroup(ctx, realm, name, request{method: http.MethodDelete})
}

// RenameGroup renames a group, which keeps its ID and its users. If it fails after the server has
// started, the server finishes the rename by itself.
func (c *Client) RenameGroup(ctx context.Context, realm, name, newName string) error {
	req, err := renameGroupRequest(newName)
	if err != nil {
		return err
	}
	return c.removeGroup(ctx, realm, name, req)
}

func renameGroupRequest(newName string) (request, error) {
	body, err := amjson.Marshal(map[string]string{"name": newName})
	return request{method: http.MethodPost, query: url.Values{"_action": {"rename"}}, body: body}, err
}

// StartDeleteGroup is like DeleteGroup, but makes one request, which fails with status 412 unless the
// group has the revision rev. done is false if the server is still removing users from the group.
func (c *Client) StartDeleteGroup(ctx context.Context, realm, name, rev string) (done bool, err error) {
	return c.startRemoval(ctx, realm, name, rev, request{method: http.MethodDelete})
}

// StartRenameGroup is like RenameGroup, but makes one request, which fails with status 412 unless the
// group has the revision rev. done is false if the server is still moving users to the new name.
func (c *Client) StartRenameGroup(ctx context.Context, realm, name, rev, newName string) (done bool, err error) {
	req, err := renameGroupRequest(newName)
	if err != nil {
		return false, err
	}
	return c.startRemoval(ctx, realm, name, rev, req)
}

// startRemoval sends one request to delete or rename a group, and reports whether that has finished.
func (c *Client) startRemoval(ctx context.Context, realm, name, rev string, req request) (done bool, err error) {
	req.path, req.version, req.admin, req.header = groupPath(realm, name), groupsVersion, true, ifMatchHeader(rev)
	resp, err := c.doChecked(ctx, req)
	return resp.status != http.StatusAccepted, err
}

// removeGroup repeats a request to delete or rename a group until the server has finished. The
// request names the group's revision, so a repetition cannot affect a later group of that name.
func (c *Client) removeGroup(ctx context.Context, realm, name string, req request) error {
	g, err := c.Group(ctx, realm, name)
	if err != nil {
		return err
	}
	started, sent := g.Deleting || g.RenamingTo != "", false
	return c.cfg.Retry.Do(ctx, func() error {
		for {
			done, err := c.startRemoval(ctx, realm, name, g.Rev, req)
			if (started || sent) && IsStatus(err, http.StatusNotFound) || started && IsStatus(err, http.StatusPreconditionFailed) {
				return nil // the server has finished by itself
			}
			if sent = true; err != nil || done {
				return err
			}
			started = true
		}
	})
}

// GroupMembers yields the users in a group, sorted by name. An error ends the sequence.
func (c *Client) GroupMembers(ctx context.Context, realm, name string) iter.Seq2[wire.Membership, error] {
	return queryPages[wire.Membership](ctx, c, request{path: groupPath(realm, name) + "/members", query: matchAllQuery(), version: groupsVersion})
}

// UserGroups lists the groups that a user is a member of.
func (c *Client) UserGroups(ctx context.Context, realm, username string) ([]wire.Membership, error) {
	return fetchResults[wire.Membership](ctx, c, request{method: http.MethodGet, path: userPath(realm, username) + "/groups", query: matchAllQuery(), version: usersVersion})
}

// GroupMembersPage returns one page of the users in a group, and the cursor of the next page, which is
// empty after the last.
func (c *Client) GroupMembersPage(ctx context.Context, realm, name, cursor string, size int) (members []wire.Membership, next string, err error) {
	return fetchPageAt[wire.Membership](ctx, c, request{path: groupPath(realm, name) + "/members", query: matchAllQuery(), version: groupsVersion}, cursor, size)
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
