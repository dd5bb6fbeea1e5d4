package client

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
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

// Configuration documents are sent and returned in PingAM's JSON format. The methods in this file
// URL-escape names. A Put method replaces an existing document, and its result reports whether the
// document was new. After a retry, it reports false if the failed attempt created the document.

const treesPath = "/realm-config/authentication/authenticationtrees/"

func (c *Client) getDocument(ctx context.Context, path string) (json.RawMessage, error) {
	return doJSON[json.RawMessage](ctx, c, request{method: http.MethodGet, path: path, admin: true})
}

func (c *Client) putDocument(ctx context.Context, path string, body []byte) (created bool, err error) {
	resp, err := c.doChecked(ctx, request{method: http.MethodPut, path: path, admin: true, body: body, idempotent: true})
	return resp.status == http.StatusCreated, err
}

func (c *Client) deleteDocument(ctx context.Context, path string) error {
	_, err := c.doChecked(ctx, request{method: http.MethodDelete, path: path, admin: true})
	return err
}

func treePath(realm, name string) string {
	return realmPath(realm) + treesPath + "trees/" + url.PathEscape(name)
}

// Trees lists the journey definitions (authentication trees) of a realm, in PingAM's JSON format.
func (c *Client) Trees(ctx context.Context, realm string) ([]json.RawMessage, error) {
	return listAll[json.RawMessage](ctx, c, realmPath(realm)+treesPath+"trees")
}

// Tree returns one journey definition (authentication tree) in PingAM's JSON format.
func (c *Client) Tree(ctx context.Context, realm, name string) (json.RawMessage, error) {
	return c.getDocument(ctx, treePath(realm, name))
}

// PutTree creates or replaces a journey definition (authentication tree), and reports whether it
// was created.
func (c *Client) PutTree(ctx context.Context, realm, name string, tree []byte) (created bool, err error) {
	return c.putDocument(ctx, treePath(realm, name), tree)
}

// DeleteTree deletes a journey definition (authentication tree), but not its nodes.
func (c *Client) DeleteTree(ctx context.Context, realm, name string) error {
	return c.deleteDocument(ctx, treePath(realm, name))
}

// PutJourney stores a journey with its nodes and scripts in one request. The argument export is a
// journey as exported by frodo, a configuration tool for PingAM. If force is set, the server stores
// the journey even if it has validation errors. Servers without this operation respond with status
// 404.
func (c *Client) PutJourney(ctx context.Context, realm, name string, export []byte, force bool) (created bool, err error) {
	resp, err := c.doChecked(ctx, JourneyOptions{Force: force}.newRequest(http.MethodPut, journeyPath(realm, name), export))
	return resp.status == http.StatusCreated, err
}

func nodePath(realm, nodeType, id string) string {
	return realmPath(realm) + treesPath + "nodes/" + url.PathEscape(nodeType) + "/" + url.PathEscape(id)
}

// Nodes lists all journey nodes of a realm, including their secret attributes.
func (c *Client) Nodes(ctx context.Context, realm string) ([]json.RawMessage, error) {
	return fetchResults[json.RawMessage](ctx, c, request{
		method: http.MethodPost, path: realmPath(realm) + treesPath + "nodes", body: []byte("{}"), idempotent: true,
		query: url.Values{"_action": {"nextdescendents"}, "includeSecrets": {"true"}},
	})
}

// Node returns the configuration of one journey node, including its secret attributes.
func (c *Client) Node(ctx context.Context, realm, nodeType, id string) (json.RawMessage, error) {
	return doJSON[json.RawMessage](ctx, c, request{
		method: http.MethodGet, path: nodePath(realm, nodeType, id), query: url.Values{"includeSecrets": {"true"}}, admin: true,
	})
}

// PutNode creates or replaces a journey node, and reports whether it was created.
func (c *Client) PutNode(ctx context.Context, realm, nodeType, id string, node []byte) (created bool, err error) {
	return c.putDocument(ctx, nodePath(realm, nodeType, id), node)
}

// DeleteNode deletes a journey node.
func (c *Client) DeleteNode(ctx context.Context, realm, nodeType, id string) error {
	return c.deleteDocument(ctx, nodePath(realm, nodeType, id))
}

func scriptPath(realm, id string) string {
	return realmPath(realm) + "/scripts/" + url.PathEscape(id)
}

// Scripts lists the scripts of a realm.
func (c *Client) Scripts(ctx context.Context, realm string) ([]json.RawMessage, error) {
	return listAll[json.RawMessage](ctx, c, realmPath(realm)+"/scripts")
}

// Script returns one script of a realm.
func (c *Client) Script(ctx context.Context, realm, id string) (json.RawMessage, error) {
	return c.getDocument(ctx, scriptPath(realm, id))
}

// PutScript creates or replaces a script, and reports whether it was created.
func (c *Client) PutScript(ctx context.Context, realm, id string, script []byte) (created bool, err error) {
	return c.putDocument(ctx, scriptPath(realm, id), script)
}

// PutScriptIfMatch is like PutScript if the stored script has the revision rev, or if rev is empty and
// none is stored. Otherwise it returns an *Error with status 412.
func (c *Client) PutScriptIfMatch(ctx context.Context, realm, id, rev string, script []byte) error {
	return c.writeIfMatch(ctx, http.MethodPut, scriptPath(realm, id), rev, script)
}

// ScriptProblem is an error in the source code of a script. Lines and columns start at 1.
type ScriptProblem struct {
	Line    int    `json:"line"`
	Column  int    `json:"column"`
	Message string `json:"message"`
}

// ValidateScript returns the errors in a script and in the realm's libraries that it loads. It stores nothing.
func (c *Client) ValidateScript(ctx context.Context, realm string, script []byte) ([]ScriptProblem, error) {
	result, err := postAction[struct {
		Errors []ScriptProblem `json:"errors"`
	}](ctx, c, realmPath(realm)+"/scripts", "validate", json.RawMessage(script))
	return result.Errors, err
}

// DeleteScript deletes a script. It fails if a journey node still uses the script.
func (c *Client) DeleteScript(ctx context.Context, realm, id string) error {
	return c.deleteDocument(ctx, scriptPath(realm, id))
}

func emailTemplatePath(realm, name string) string {
	return realmPath(realm) + "/realm-config/emailTemplates/" + url.PathEscape(name)
}

// EmailTemplates lists the email templates of a realm.
func (c *Client) EmailTemplates(ctx context.Context, realm string) ([]json.RawMessage, error) {
	return listAll[json.RawMessage](ctx, c, realmPath(realm)+"/realm-config/emailTemplates")
}

// PutEmailTemplate creates or replaces an email template, and reports whether it was created.
func (c *Client) PutEmailTemplate(ctx context.Context, realm, name string, template []byte) (created bool, err error) {
	return c.putDocument(ctx, emailTemplatePath(realm, name), template)
}

// Webhooks lists the webhooks of a realm.
func (c *Client) Webhooks(ctx context.Context, realm string) ([]json.RawMessage, error) {
	return listAll[json.RawMessage](ctx, c, realmPath(realm)+"/realm-config/webhooks")
}

func webhookPath(realm, name string) string {
	return realmPath(realm) + "/realm-config/webhooks/" + url.PathEscape(name)
}

// PutWebhook creates or replaces a webhook.
func (c *Client) PutWebhook(ctx context.Context, realm, name string, webhook []byte) error {
	_, err := c.putDocument(ctx, webhookPath(realm, name), webhook)
	return err
}

// PutWebhookIfMatch is like PutWebhook if the stored webhook has the revision rev, or if rev is empty and
// none is stored. Otherwise it returns an *Error with status 412.
func (c *Client) PutWebhookIfMatch(ctx context.Context, realm, name, rev string, webhook []byte) error {
	return c.writeIfMatch(ctx, http.MethodPut, webhookPath(realm, name), rev, webhook)
}

// DeleteWebhook deletes a webhook.
func (c *Client) DeleteWebhook(ctx context.Context, realm, name string) error {
	return c.deleteDocument(ctx, webhookPath(realm, name))
}

// DeleteWebhookIfMatch is like DeleteWebhook if the webhook has the revision rev. Otherwise it returns an *Error with
// status 412.
func (c *Client) DeleteWebhookIfMatch(ctx context.Context, realm, name, rev string) error {
	return c.writeIfMatch(ctx, http.MethodDelete, webhookPath(realm, name), rev, nil)
}

// TestWebhook makes the server call a webhook with sample values and the recipient to. If that fails, the *Error has
// status 502. It requires release 0.5.0.
func (c *Client) TestWebhook(ctx context.Context, realm, name, to string) error {
	_, err := c.doChecked(ctx, request{method: http.MethodPost, path: webhookPath(realm, name), query: url.Values{"_action": {"test"}, "to": {to}}, admin: true})
	return err
}

const realmsPath = "/json/global-config/realms"

// Realms lists the paths of all realms, such as "/alpha", starting with the top-level realm.
func (c *Client) Realms(ctx context.Context) ([]string, error) {
	realms, err := listAll[struct {
		Parent string `json:"parentPath"`
		Name   string `json:"name"`
	}](ctx, c, realmsPath)
	paths := make([]string, len(realms))
	for i, r := range realms {
		paths[i] = path.Join(r.Parent, r.Name)
	}
	return paths, err
}

// RealmDocuments lists all realms in PingAM's JSON format, which includes their aliases.
func (c *Client) RealmDocuments(ctx context.Context) ([]json.RawMessage, error) {
	return listAll[json.RawMessage](ctx, c, realmsPath)
}

// CreateRealm creates a realm under the realm parent. Use "/" for the top-level realm.
func (c *Client) CreateRealm(ctx context.Context, parent, name string) error {
	return c.createRealm(ctx, parent, name, url.Values{"_action": {"create"}})
}

// CreateRealmWithLogin is like CreateRealm, and adds the built-in journey Login in the same transaction.
// Servers before release 0.5.0 create an empty realm.
func (c *Client) CreateRealmWithLogin(ctx context.Context, parent, name string) error {
	return c.createRealm(ctx, parent, name, url.Values{"_action": {"create"}, wire.ParamDefaultJourney: {"true"}})
}

func (c *Client) createRealm(ctx context.Context, parent, name string, query url.Values) error {
	body, err := amjson.Marshal(map[string]any{"name": name, "parentPath": parent, "active": true, "aliases": []string{}})
	if err != nil {
		return err
	}
	_, err = c.doChecked(ctx, request{method: http.MethodPost, path: realmsPath, query: query, admin: true, body: body})
	return err
}

// DeleteRealm deletes a realm and everything in it, and returns once its name can be used again. If ctx
// ends first, the server still finishes a deletion that has started.
func (c *Client) DeleteRealm(ctx context.Context, realm string) error {
	err := c.deleteDocument(ctx, realmDocumentPath(realm))
	for isStillDeleting(err) { // the server holds each request for as long as it may
		if err = c.deleteDocument(ctx, realmDocumentPath(realm)); IsStatus(err, http.StatusNotFound) {
			return nil
		}
	}
	return err
}

func isStillDeleting(err error) bool {
	if failure, ok := errors.AsType[*Error](err); ok {
		for _, entry := range failure.Detail {
			if entry.Name == wire.DetailState {
				return true
			}
		}
	}
	return false
}

func realmDocumentPath(realm string) string {
	return realmsPath + "/" + base64.RawURLEncoding.EncodeToString([]byte(realm))
}

// RealmContents describes what DeleteRealm would delete. It requires release 0.4.0.
func (c *Client) RealmContents(ctx context.Context, realm string) (wire.RealmContents, error) {
	return doJSON[wire.RealmContents](ctx, c, request{method: http.MethodGet, path: realmDocumentPath(realm) + "/contents", admin: true})
}

const backupPath = "/json/global-config/sojourn/backup"

// Backup streams a backup of the whole replicated store to w. If Backup returns an error, the data
// written so far is incomplete and must be discarded.
func (c *Client) Backup(ctx context.Context, w io.Writer) error {
	return c.cfg.Retry.Do(ctx, func() error {
		body, err := c.openStream(ctx, request{method: http.MethodGet, path: backupPath, admin: true})
		if err != nil {
			return err
		}
		defer func() { _ = body.Close() }()
		if _, err := io.Copy(w, body); err != nil {
			return partialOutputError{fmt.Errorf("client: backup: %w", err)}
		}
		return nil
	})
}

// Restore replaces the contents of the whole replicated store with a backup.
func (c *Client) Restore(ctx context.Context, backup io.Reader) error {
	_, err := c.doChecked(ctx, request{method: http.MethodPost, path: backupPath, admin: true, stream: backup, contentType: "application/octet-stream"})
	return err
}

// RestoreRealm restores a realm and its sub-realms from a backup, or only one user of the realm if
// user is not empty. If apply is false, it is a dry run that only reports what would change. Older
// servers respond with an *Error with status 501.
func (c *Client) RestoreRealm(ctx context.Context, backup io.Reader, realm, user string, apply bool) (wire.RealmRestore, error) {
	return doJSON[wire.RealmRestore](ctx, c, request{
		method: http.MethodPost, path: backupPath, admin: true, stream: backup, contentType: "application/octet-stream",
		query: url.Values{"_action": {"restoreRealm"}, "realm": {realm}, "user": {user}, "yes": {strconv.FormatBool(apply)}},
	})
}

// ServerInfo returns the public information about a realm, such as the name of the session cookie.
// It needs no credentials.
func (c *Client) ServerInfo(ctx context.Context, realm string) (wire.ServerInfo, error) {
	return doJSON[wire.ServerInfo](ctx, c, request{method: http.MethodGet, path: realmPath(realm) + "/serverinfo/*", version: "1.1"})
}

// Version returns the server's version.
func (c *Client) Version(ctx context.Context) (wire.ServerVersion, error) {
	return doJSON[wire.ServerVersion](ctx, c, request{method: http.MethodGet, path: "/json/serverinfo/version", admin: true})
}

// Live calls the server's liveness endpoint. It returns an *Error with status 503 if the server is
// unhealthy.
func (c *Client) Live(ctx context.Context) error {
	_, err := c.doChecked(ctx, request{method: http.MethodGet, path: "/json/health/live"})
	return err
}

// Ready calls the server's readiness endpoint. It returns an *Error with status 503 if the server
// cannot serve requests.
func (c *Client) Ready(ctx context.Context) error {
	_, err := c.doChecked(ctx, request{method: http.MethodGet, path: "/json/health/ready"})
	return err
}

// Global can be passed instead of a realm to the settings methods, to address the settings that
// apply to all realms.
const Global = "*"

// settingsPath returns the API path of a settings document. id is "authentication", a service name
// such as "session", or "server-" followed by a group of server-default properties, such as
// "server-security".
func settingsPath(realm, id string) string {
	root := realmPath(realm) + "/realm-config/"
	if realm == Global {
		root = "/json/global-config/"
	}
	section, isServerSetting := strings.CutPrefix(id, "server-")
	switch {
	case isServerSetting:
		return root + "servers/server-default/properties/" + url.PathEscape(section)
	case id == "authentication":
		return root + id
	}
	return root + "services/" + url.PathEscape(id)
}

// Settings returns a realm's settings document with the effective value of every setting. Pass
// Global as realm for the settings of all realms.
func (c *Client) Settings(ctx context.Context, realm, id string) (json.RawMessage, error) {
	return c.getDocument(ctx, settingsPath(realm, id))
}

// PutSettings replaces the realm's settings document id, such as "session".
func (c *Client) PutSettings(ctx context.Context, realm, id string, settings []byte) error {
	_, err := c.putDocument(ctx, settingsPath(realm, id), settings)
	return err
}

// ChangeSettings applies a JSON merge patch (RFC 7396) to a settings document. Settings that the
// patch omits are unchanged, and null resets a setting. Concurrent patches of different settings
// both take effect. A server of release 0.1.0 responds with an *Error with status 405 or 501.
func (c *Client) ChangeSettings(ctx context.Context, realm, id string, changes []byte) error {
	return c.ChangeSettingsIfMatch(ctx, realm, id, "", changes)
}

// SettingsWithRevision is like Settings, and also returns the document's revision for
// ChangeSettingsIfMatch.
func (c *Client) SettingsWithRevision(ctx context.Context, realm, id string) (settings json.RawMessage, rev string, err error) {
	resp, err := c.doChecked(ctx, request{method: http.MethodGet, path: settingsPath(realm, id), admin: true})
	if err != nil {
		return nil, "", err
	}
	return resp.body, strings.Trim(resp.header.Get("Etag"), `"`), nil
}

// ChangeSettingsIfMatch is like ChangeSettings, but returns an *Error with status 412 and changes
// nothing unless the settings document still has the revision rev. An empty rev matches any revision.
func (c *Client) ChangeSettingsIfMatch(ctx context.Context, realm, id, rev string, changes []byte) error {
	return c.patchSettings(ctx, settingsPath(realm, id), rev, changes)
}

// ChangeSettingsKeepingAccess is like ChangeSettingsIfMatch, but returns an *Error with status 422 and
// changes nothing if the change could lock administrators out. Servers before release 0.4.0 do not check.
func (c *Client) ChangeSettingsKeepingAccess(ctx context.Context, realm, id, rev string, changes []byte) error {
	return c.patchSettings(ctx, settingsPath(realm, id)+"?keepAccess=true", rev, changes)
}

func (c *Client) patchSettings(ctx context.Context, path, rev string, changes []byte) error {
	_, err := c.doChecked(ctx, request{method: http.MethodPatch, path: path, admin: true, body: changes, header: optionalIfMatch(rev)})
	return err
}

// optionalIfMatch returns the header that makes a request conditional on rev, or none if rev is empty.
func optionalIfMatch(rev string) map[string]string {
	if rev == "" {
		return nil
	}
	return map[string]string{"If-Match": rev}
}

// ResetSettings deletes a settings document, so that the inherited values and defaults apply again.
// It returns an *Error with status 404 if the document does not exist.
func (c *Client) ResetSettings(ctx context.Context, realm, id string) error {
	return c.deleteDocument(ctx, settingsPath(realm, id))
}

// SettingsInForce lists the effective value and the origin of every setting of a realm. Pass Global as
// realm for the settings of all realms, which requires release 0.4.0.
func (c *Client) SettingsInForce(ctx context.Context, realm string) ([]wire.SettingInForce, error) {
	if realm == Global {
		return listAll[wire.SettingInForce](ctx, c, "/json/global-config/sojourn/settings")
	}
	return listAll[wire.SettingInForce](ctx, c, realmPath(realm)+"/realm-config/sojourn/settings")
}

// ConfigSource reports whether a realm's configuration is loaded from files, and is therefore
// read-only. Any administrative role may call it. Servers before release 0.4.0 respond with status 404.
func (c *Client) ConfigSource(ctx context.Context, realm string) (wire.ConfigSource, error) {
	return doJSON[wire.ConfigSource](ctx, c, request{method: http.MethodGet, path: realmPath(realm) + "/realm-config/sojourn/source", admin: true})
}
