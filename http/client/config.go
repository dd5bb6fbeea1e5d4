package client

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"

	"sojourn/http/wire"
	"sojourn/internal/amjson"
)

// Config documents travel as the JSON that AM has for them. Names are escaped
// here. Putting one replaces it; the result tells whether it was new.

const treesPath = "/realm-config/authentication/authenticationtrees/"

func (c *Client) read(ctx context.Context, path string) (json.RawMessage, error) {
	return call[json.RawMessage](ctx, c, request{method: http.MethodGet, path: path, admin: true})
}

func (c *Client) put(ctx context.Context, path string, body []byte) (made bool, err error) {
	a, err := c.must(ctx, request{method: http.MethodPut, path: path, admin: true, body: body})
	return a.status == http.StatusCreated, err
}

func (c *Client) remove(ctx context.Context, path string) error {
	_, err := c.must(ctx, request{method: http.MethodDelete, path: path, admin: true})
	return err
}

func treePath(realm, name string) string {
	return realmPath(realm) + treesPath + "trees/" + url.PathEscape(name)
}

// Trees lists the trees of a realm.
func (c *Client) Trees(ctx context.Context, realm string) ([]json.RawMessage, error) {
	return list[json.RawMessage](ctx, c, realmPath(realm)+treesPath+"trees")
}

// Tree reads a tree.
func (c *Client) Tree(ctx context.Context, realm, name string) (json.RawMessage, error) {
	return c.read(ctx, treePath(realm, name))
}

// PutTree stores a tree.
func (c *Client) PutTree(ctx context.Context, realm, name string, tree []byte) (made bool, err error) {
	return c.put(ctx, treePath(realm, name), tree)
}

// DeleteTree removes a tree; its nodes stay.
func (c *Client) DeleteTree(ctx context.Context, realm, name string) error {
	return c.remove(ctx, treePath(realm, name))
}

// PutJourney stores a journey of a frodo export with all that belongs to it, in one
// step; force stores one that cannot run as it is. An earlier release of the server
// answers 404.
func (c *Client) PutJourney(ctx context.Context, realm, name string, export []byte, force bool) (made bool, err error) {
	path := realmPath(realm) + "/realm-config/sojourn/journeys/" + url.PathEscape(name)
	if force {
		path += "?force=true"
	}
	return c.put(ctx, path, export)
}

func nodePath(realm, kind, id string) string {
	return realmPath(realm) + treesPath + "nodes/" + url.PathEscape(kind) + "/" + url.PathEscape(id)
}

// Nodes lists the nodes of a realm, of every type, with their secrets.
func (c *Client) Nodes(ctx context.Context, realm string) ([]json.RawMessage, error) {
	return results[json.RawMessage](ctx, c, request{
		method: http.MethodPost, path: realmPath(realm) + treesPath + "nodes", body: []byte("{}"),
		query: url.Values{"_action": {"nextdescendents"}, "includeSecrets": {"true"}},
	})
}

// Node reads a node, with its secrets.
func (c *Client) Node(ctx context.Context, realm, kind, id string) (json.RawMessage, error) {
	return call[json.RawMessage](ctx, c, request{
		method: http.MethodGet, path: nodePath(realm, kind, id), query: url.Values{"includeSecrets": {"true"}}, admin: true,
	})
}

// PutNode stores a node.
func (c *Client) PutNode(ctx context.Context, realm, kind, id string, node []byte) (made bool, err error) {
	return c.put(ctx, nodePath(realm, kind, id), node)
}

// DeleteNode removes a node.
func (c *Client) DeleteNode(ctx context.Context, realm, kind, id string) error {
	return c.remove(ctx, nodePath(realm, kind, id))
}

func scriptPath(realm, id string) string {
	return realmPath(realm) + "/scripts/" + url.PathEscape(id)
}

// Scripts lists the scripts of a realm.
func (c *Client) Scripts(ctx context.Context, realm string) ([]json.RawMessage, error) {
	return list[json.RawMessage](ctx, c, realmPath(realm)+"/scripts")
}

// PutScript stores a script.
func (c *Client) PutScript(ctx context.Context, realm, id string, script []byte) (made bool, err error) {
	return c.put(ctx, scriptPath(realm, id), script)
}

// DeleteScript removes a script that no node names.
func (c *Client) DeleteScript(ctx context.Context, realm, id string) error {
	return c.remove(ctx, scriptPath(realm, id))
}

func templatePath(realm, name string) string {
	return realmPath(realm) + "/realm-config/emailTemplates/" + url.PathEscape(name)
}

// EmailTemplates lists the templates of a realm's mails.
func (c *Client) EmailTemplates(ctx context.Context, realm string) ([]json.RawMessage, error) {
	return list[json.RawMessage](ctx, c, realmPath(realm)+"/realm-config/emailTemplates")
}

// PutEmailTemplate stores a template.
func (c *Client) PutEmailTemplate(ctx context.Context, realm, name string, template []byte) (made bool, err error) {
	return c.put(ctx, templatePath(realm, name), template)
}

// PutWebhook stores a logout webhook.
func (c *Client) PutWebhook(ctx context.Context, realm, name string, webhook []byte) error {
	_, err := c.put(ctx, realmPath(realm)+"/realm-config/webhooks/"+url.PathEscape(name), webhook)
	return err
}

const realmsPath = "/json/global-config/realms"

// Realms lists the slash paths of all realms, the top level first.
func (c *Client) Realms(ctx context.Context) ([]string, error) {
	all, err := list[struct {
		Parent string `json:"parentPath"`
		Name   string `json:"name"`
	}](ctx, c, realmsPath)
	paths := make([]string, len(all))
	for i, r := range all {
		paths[i] = path.Join(r.Parent, r.Name)
	}
	return paths, err
}

// RealmDocuments lists all realms as AM's API shows them, with their aliases.
func (c *Client) RealmDocuments(ctx context.Context) ([]json.RawMessage, error) {
	return list[json.RawMessage](ctx, c, realmsPath)
}

// CreateRealm makes a realm below another; "/" is the top level.
func (c *Client) CreateRealm(ctx context.Context, parent, name string) error {
	body, err := amjson.Marshal(map[string]any{"name": name, "parentPath": parent, "active": true, "aliases": []string{}})
	if err != nil {
		return err
	}
	_, err = c.must(ctx, request{method: http.MethodPost, path: realmsPath, query: url.Values{"_action": {"create"}}, admin: true, body: body})
	return err
}

// DeleteRealm removes a realm with all that is in it.
func (c *Client) DeleteRealm(ctx context.Context, realm string) error {
	return c.remove(ctx, realmsPath+"/"+base64.RawURLEncoding.EncodeToString([]byte(realm)))
}

const backupPath = "/json/global-config/sojourn/backup"

// Backup writes the whole token store to w. What was written before an error
// is no backup.
func (c *Client) Backup(ctx context.Context, w io.Writer) error {
	body, err := c.open(ctx, request{method: http.MethodGet, path: backupPath, admin: true})
	if err != nil {
		return err
	}
	defer func() { _ = body.Close() }()
	if _, err := io.Copy(w, body); err != nil {
		return fmt.Errorf("client: backup: %w", err)
	}
	return nil
}

// Restore replaces the whole token store by a backup.
func (c *Client) Restore(ctx context.Context, from io.Reader) error {
	_, err := c.must(ctx, request{method: http.MethodPost, path: backupPath, admin: true, stream: from, contentType: "application/octet-stream"})
	return err
}

// RestoreRealm makes a realm and all below it what it was in a backup, or with a user's name that
// user of the realm alone. Without yes it tells what would be done, and changes nothing. An earlier
// release of the server answers with an Error of status 501.
func (c *Client) RestoreRealm(ctx context.Context, from io.Reader, realm, user string, yes bool) (wire.RealmRestore, error) {
	return call[wire.RealmRestore](ctx, c, request{
		method: http.MethodPost, path: backupPath, admin: true, stream: from, contentType: "application/octet-stream",
		query: url.Values{"_action": {"restoreRealm"}, "realm": {realm}, "user": {user}, "yes": {strconv.FormatBool(yes)}},
	})
}

// ServerInfo reads what a server tells everybody about a realm.
func (c *Client) ServerInfo(ctx context.Context, realm string) (wire.ServerInfo, error) {
	return call[wire.ServerInfo](ctx, c, request{method: http.MethodGet, path: realmPath(realm) + "/serverinfo/*", version: "1.1"})
}

// Version reads the server's version.
func (c *Client) Version(ctx context.Context) (wire.ServerVersion, error) {
	return call[wire.ServerVersion](ctx, c, request{method: http.MethodGet, path: "/json/serverinfo/version", admin: true})
}

// Live and Ready ask how the server is; an *Error of status 503 says not well.
func (c *Client) Live(ctx context.Context) error {
	_, err := c.must(ctx, request{method: http.MethodGet, path: "/json/health/live"})
	return err
}

// Ready is described at Live.
func (c *Client) Ready(ctx context.Context) error {
	_, err := c.must(ctx, request{method: http.MethodGet, path: "/json/health/ready"})
	return err
}

// Global stands for the settings of all realms, where a realm is asked for.
const Global = "*"

// settingsPath is where a settings document is: "authentication", a service such
// as "session", or the properties of server-default, such as "server-security".
func settingsPath(realm, id string) string {
	root := realmPath(realm) + "/realm-config/"
	if realm == Global {
		root = "/json/global-config/"
	}
	server, properties := strings.CutPrefix(id, "server-")
	switch {
	case properties:
		return root + "servers/server-default/properties/" + url.PathEscape(server)
	case id == "authentication":
		return root + id
	}
	return root + "services/" + url.PathEscape(id)
}

// Settings reads a settings document of a realm, or of all with Global, with every
// value as it is in force.
func (c *Client) Settings(ctx context.Context, realm, id string) (json.RawMessage, error) {
	return c.read(ctx, settingsPath(realm, id))
}

// PutSettings replaces a settings document.
func (c *Client) PutSettings(ctx context.Context, realm, id string, settings []byte) error {
	_, err := c.put(ctx, settingsPath(realm, id), settings)
	return err
}

// ChangeSettings lays a merge patch (RFC 7396) over a settings document: what it
// does not name stays, and null takes a setting back. Two who change two settings
// at once both win. A member of the first release answers with an Error of status
// 405 or 501.
func (c *Client) ChangeSettings(ctx context.Context, realm, id string, changes []byte) error {
	_, err := c.must(ctx, request{method: http.MethodPatch, path: settingsPath(realm, id), admin: true, body: changes})
	return err
}

// ResetSettings removes a settings document: what is weaker holds again. One that
// is not there is an Error with status 404.
func (c *Client) ResetSettings(ctx context.Context, realm, id string) error {
	return c.remove(ctx, settingsPath(realm, id))
}

// SettingsInForce lists the settings of a realm as they are now.
func (c *Client) SettingsInForce(ctx context.Context, realm string) ([]wire.SettingInForce, error) {
	return list[wire.SettingInForce](ctx, c, realmPath(realm)+"/realm-config/sojourn/settings")
}
