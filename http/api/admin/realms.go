package admin

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/journeyhistory"
	"sojourn/http/wire"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// realmOperations returns the global-config operations that list, create, update, delete and
// restore realms.
func (c Config) realmOperations() []api.Operation {
	return []api.Operation{
		{Method: "GET", Path: "authentication/authenticationtrees", Run: getTreeDefaults},
		{Method: "GET", Path: "realms", Access: api.Reader, Run: c.listRealms},
		{Method: "POST", Path: "realms", Action: "create", Run: c.createRealm},
		{Method: "GET", Path: "realms/{id}", Run: c.getRealm},
		{Method: "PUT", Path: "realms/{id}", Run: c.putRealm},
		{Method: "GET", Path: "realms/{id}/contents", Run: c.getRealmContents},
		{Method: "DELETE", Path: "realms/{id}", Run: c.deleteRealm},
		{Method: "POST", Path: "sojourn/backup", Action: "restoreRealm", Run: c.restoreRealm},
	}
}

// getTreeDefaults responds with PingAM's global journey configuration, which is always empty in
// Sojourn.
func getTreeDefaults(r *api.Request) error {
	kind := api.ResourceType{ID: "EMPTY", Name: "Authentication Trees Configuration"}
	body, err := api.WithMeta(json.RawMessage("{}"), "", wire.Rev(nil), kind)
	if err != nil {
		return err
	}
	return api.WriteResource(r, body, wire.Rev(nil))
}

// realmBody is the JSON form of a realm in PingAM's API. ParentPath is nil for the top-level realm.
type realmBody struct {
	ParentPath *string  `json:"parentPath"`
	Active     *bool    `json:"active"`
	Name       string   `json:"name"`
	Aliases    []string `json:"aliases"`
}

// realmID returns PingAM's ID for a realm, which is its path in base64url.
func realmID(n realm.Name) string { return base64.RawURLEncoding.EncodeToString([]byte(n)) }

// realmFromURL decodes the realm ID in the path "realms/{id}" and returns the realm's canonical
// name. A malformed ID results in realm.ErrNoDocument.
func realmFromURL(r *api.Request) (realm.Name, error) {
	raw, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(r.Path[1], "="))
	if err != nil {
		return "", realm.ErrNoDocument
	}
	name, err := realm.Parse(string(raw))
	if err != nil || string(name) != string(raw) {
		return "", realm.ErrNoDocument
	}
	return r.CanonicalRealm(name)
}

// rootDocument returns a synthetic document for the top-level realm, which is not stored.
func rootDocument() realm.Document {
	body := json.RawMessage(`{"active":true,"aliases":[],"name":"/","parentPath":null}`)
	return realm.Document{Kind: realm.KindRealm, Realm: realm.Root, ID: string(realm.Root), Body: body, Rev: wire.Rev(body)}
}

// realmHandler returns a documentHandler that renders realm documents with PingAM's realm IDs.
func (c Config) realmHandler() documentHandler {
	return documentHandler{Config: c, kind: realm.KindRealm, render: func(_ *api.Request, d realm.Document) (json.RawMessage, error) {
		return api.WithMeta(d.Body, realmID(realm.Name(d.ID)), d.Rev, nil)
	}}
}

// findRealmDocument returns the document of the realm whose ID is in the URL.
func (c Config) findRealmDocument(r *api.Request) (realm.Document, error) {
	name, err := realmFromURL(r)
	switch {
	case err != nil:
		return realm.Document{}, err
	case name == realm.Root:
		return rootDocument(), nil
	}
	return c.Documents.Document(r.Context(), realm.KindRealm, realm.Root, string(name))
}

func (c Config) getRealm(r *api.Request) error {
	d, err := c.findRealmDocument(r)
	return c.realmHandler().writeDocument(r, d, err)
}

// listRealms responds with the realms, including the top-level realm, that match the request's
// _queryFilter.
func (c Config) listRealms(r *api.Request) error {
	documents, err := c.Documents.Documents(r.Context(), realm.KindRealm, realm.Root)
	if err != nil {
		return err
	}
	return c.realmHandler().writeList(r, append([]realm.Document{rootDocument()}, documents...))
}

// errInactive rejects a realm with "active": false, because Sojourn would not enforce that setting.
var errInactive = api.BadRequest("Realms cannot be deactivated: delete the realm, or disable its journeys")

// parseRealm validates the realm in the request body and returns the document to store.
func parseRealm(r *api.Request) (realm.Document, error) {
	raw, err := r.Body()
	if err != nil {
		return realm.Document{}, err
	}
	if err := wire.Members(raw, func(_, _ []byte) error { return nil }); err != nil {
		return realm.Document{}, err
	}
	body := realmBody{Aliases: []string{}}
	if err := json.Unmarshal(raw, &body); err != nil {
		return realm.Document{}, api.ErrNotJSON
	}
	if body.Active != nil && !*body.Active {
		return realm.Document{}, errInactive
	}
	parent := realm.Root
	if body.ParentPath != nil {
		if parent, err = realm.Parse(*body.ParentPath); err != nil {
			return realm.Document{}, api.InvalidAttribute("parentPath", "")
		}
	}
	body.Name = string(realm.Name(body.Name).Key())
	name, err := realm.Parse(strings.TrimSuffix(string(parent), "/") + "/" + body.Name)
	if err != nil || body.Name == "" || strings.Contains(body.Name, "/") || name == realm.Root || len(name.Segments()) != len(parent.Segments())+1 {
		return realm.Document{}, api.InvalidAttribute("name", "")
	}
	active, path := true, string(parent)
	body.Active, body.ParentPath = &active, &path
	if body.Aliases == nil {
		body.Aliases = []string{}
	}
	stored, err := amjson.Marshal(body)
	return realm.Document{Kind: realm.KindRealm, Realm: realm.Root, ID: string(name), Body: stored}, err
}

// createRealm creates the realm in the request body, whose parent realm must exist.
func (c Config) createRealm(r *api.Request) error {
	d, err := parseRealm(r)
	if err != nil {
		return err
	}
	if err := c.validateRealmNames(r, d, nil); err != nil {
		return err
	}
	parts := realm.Name(d.ID).Segments()
	if len(parts) > 1 {
		parent := "/" + strings.Join(parts[:len(parts)-1], "/")
		_, err := c.Documents.Document(r.Context(), realm.KindRealm, realm.Root, parent)
		if errors.Is(err, realm.ErrNoDocument) {
			return api.InvalidAttribute("parentPath", "")
		}
		if err != nil {
			return err
		}
	}
	if d, err = c.createDocument(r, d); err != nil {
		return err
	}
	if err := c.requireUniqueEmail(r, realm.Name(d.ID)); err != nil {
		return err
	}
	return c.realmHandler().writeSaved(r, d, true, realmID(realm.Name(d.ID)))
}

// requireUniqueEmail turns on unique email addresses in a new realm, unless it inherits that setting.
func (c Config) requireUniqueEmail(r *api.Request, name realm.Name) error {
	layers, err := c.loadSettingsLayers(r, name)
	if err != nil {
		return err
	}
	if inherited, _ := layers.Settings(); inherited.Account.UniqueEmail { // invalid settings count as absent
		return nil
	}
	d := realm.Document{Kind: realm.KindSettings, Realm: name, ID: realm.DocumentSojourn, Body: json.RawMessage(`{"account":{"uniqueEmail":true}}`)}
	_, _, err = c.Documents.PutDocument(r.Context(), d, realm.Precondition{})
	return err
}

// putRealm updates the aliases of an existing realm. A realm cannot be renamed.
func (c Config) putRealm(r *api.Request) error {
	old, err := c.findRealmDocument(r)
	if err != nil {
		return err
	}
	if old.ID == string(realm.Root) {
		return api.Error{Status: http.StatusForbidden, Message: "The top-level realm cannot be changed"}
	}
	d, err := parseRealm(r)
	if err != nil {
		return err
	}
	if realm.Name(d.ID).Key() != realm.Name(old.ID).Key() {
		return api.InvalidAttribute("name", "a realm cannot be renamed; create a new realm instead")
	}
	d.ID = old.ID
	if err := c.validateRealmNames(r, d, &old); err != nil {
		return err
	}
	d, _, err = c.saveDocument(r, d)
	if err != nil {
		return err
	}
	return c.realmHandler().writeDocument(r, d, nil)
}

// deleteRealm deletes a realm and all its contents, so that a new realm with the same name starts
// empty. It returns 409 if the realm has subrealms.
func (c Config) deleteRealm(r *api.Request) error {
	p, err := api.ParsePrecondition(r)
	if err != nil {
		return err
	}
	d, err := c.findRealmDocument(r)
	if err != nil {
		return err
	}
	if d.ID == string(realm.Root) {
		return api.Error{Status: http.StatusForbidden, Message: "The top-level realm cannot be deleted"}
	}
	if !api.MatchesRevision(p, d.Rev) {
		return realm.ErrConflict
	}
	subrealms, err := c.listSubrealms(r, realm.Name(d.ID))
	if err != nil {
		return err
	}
	if len(subrealms) > 0 {
		return api.Error{Status: http.StatusConflict, Message: "The realm has subrealms: delete them first"}
	}
	if err := c.Documents.Writable(realm.KindRealm); err != nil { // check this before deleting any users
		return err
	}
	if err := c.deleteRealmContents(r, realm.Name(d.ID)); err != nil {
		return err
	}
	if _, err := c.Documents.DeleteDocument(r.Context(), realm.KindRealm, realm.Root, d.ID, p); err != nil {
		return err
	}
	return c.realmHandler().writeDocument(r, d, nil)
}

const (
	pageSize = 500
	// maxConcurrentUserWrites is how many users are deleted or restored in parallel, so that the
	// store can commit the writes together.
	maxConcurrentUserWrites = 32
)

// deleteRealmContents deletes all users, sessions and configuration documents of a realm, but not
// the realm itself.
func (c Config) deleteRealmContents(r *api.Request, realmName realm.Name) error {
	for after := ""; ; { // continue after the last name, because scanning past deleted users is slow
		batch, err := c.Users.Identities(r.Context(), realmName, after, pageSize)
		if err != nil {
			return err
		}
		if len(batch) == 0 {
			if after == "" {
				break
			}
			after = "" // scan again for users created in the meantime
			continue
		}
		if err := c.deleteUsers(r.Context(), r, realmName, batch); err != nil {
			return err
		}
		after = batch[len(batch)-1].Name
	}
	if err := c.endRealmSessions(r, realmName); err != nil {
		return err
	}
	for _, kind := range append(realm.RealmScopedKinds(), realm.KindVersion, realm.KindRegistration) {
		if err := c.deleteDocuments(r.Context(), kind, realmName); err != nil {
			return err
		}
	}
	return c.deleteDirectoryRecords(r.Context(), realmName) // last, so that no journey is left that would accept a password alone
}

// deleteDocuments deletes a realm's documents of one kind. The parts of journeys go in batches, because
// each write of one reads the history of all journeys.
func (c Config) deleteDocuments(ctx context.Context, kind realm.DocumentKind, realmName realm.Name) error {
	documents, err := c.Documents.Documents(ctx, kind, realmName)
	if err != nil {
		return err
	}
	var parts []realm.DocumentWrite
	for _, d := range documents {
		if journeyhistory.IsPart(kind) {
			parts = append(parts, realm.DocumentWrite{Document: realm.Document{Kind: kind, Realm: realmName, ID: d.ID}, Delete: true})
		} else if _, err := c.Documents.DeleteDocument(ctx, kind, realmName, d.ID, realm.Precondition{}); err != nil && !errors.Is(err, realm.ErrNoDocument) {
			return err
		}
	}
	for batch := range slices.Chunk(parts, pageSize) {
		if _, err := c.Documents.WriteDocuments(ctx, batch); err != nil {
			return err
		}
	}
	return nil
}

// deleteUsers deletes users and ends their sessions. Sessions are ended before the deletion,
// because a retry of an interrupted request would no longer find the deleted users. They are ended
// again afterwards, to catch logins that were in progress.
func (c Config) deleteUsers(ctx context.Context, r *api.Request, realmName realm.Name, users []identity.Identity) error {
	names := make([]string, len(users))
	for i, u := range users {
		names[i] = u.Name
	}
	if err := c.endUserSessions(ctx, r, realmName, names); err != nil {
		return err
	}
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(maxConcurrentUserWrites)
	for _, name := range names {
		group.Go(func() error {
			if err := c.Users.DeleteIdentity(groupCtx, realmName, name); !errors.Is(err, identity.ErrNotFound) {
				return err
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return c.endUserSessions(ctx, r, realmName, names)
}

// endRealmSessions ends all remaining sessions in a realm, such as those of users in an LDAP
// directory.
func (c Config) endRealmSessions(r *api.Request, realmName realm.Name) error {
	for last := (session.ID{}); ; {
		batch, err := c.Sessions.ListByRealm(r.Context(), realmName, last, pageSize)
		if err != nil || len(batch) == 0 {
			return err
		}
		names := make([]string, len(batch))
		for i, sess := range batch {
			names[i], last = sess.Principal.Username, sess.ID
		}
		slices.Sort(names)
		if err := c.endUserSessions(r.Context(), r, realmName, slices.Compact(names)); err != nil {
			return err
		}
	}
}

func (c Config) endUserSessions(ctx context.Context, r *api.Request, realmName realm.Name, names []string) error {
	return c.Sessions.EndForDeletedAccounts(r.AuditContext(ctx), session.Cause{Reason: session.Destroyed, By: r.CallerID}, realmName, names...)
}

// reservedNames returns the names that PingAM forbids for realms. They are endpoint names, which
// would be ambiguous in short paths such as /json/alpha/users.
func reservedNames() []string {
	return []string{
		"agents", "api", "applications", "applicationtypes", "authenticate", "cache", "conditiontypes", "dashboard",
		"decisioncombiners", "docs", "email", "global-audit", "global-config", "groups", "health", "metrics", "policies",
		"push", "realm-audit", "realm-config", "realms", "records", "resourcetypes", "root", "scripts", "selfservice",
		"serverinfo", "sessions", "subjectattributes", "subjecttypes", "things", "timetravel", "token", "tokens", "users",
	}
}

// validateRealmNames checks that the name and aliases of realm d are valid and not used by another
// realm. old is the stored document, or nil for a new realm. Names and aliases that are already
// stored are not checked again, because an earlier release may have accepted them.
func (c Config) validateRealmNames(r *api.Request, d realm.Document, old *realm.Document) error {
	added := realm.AliasesOf(d)
	if len(added) > realm.MaxAliases {
		return api.InvalidAttribute("aliases", fmt.Sprintf("a realm can have at most %d aliases", realm.MaxAliases))
	}
	if old != nil {
		known := realm.AliasesOf(*old)
		added = slices.DeleteFunc(added, func(alias string) bool { return slices.Contains(known, alias) })
	}
	for _, alias := range added {
		if err := realm.CheckAlias(alias); err != nil {
			return api.InvalidAttribute("aliases", err.Error())
		}
	}
	realms, err := c.Documents.Documents(r.Context(), realm.KindRealm, realm.Root)
	if err != nil {
		return err
	}
	if old == nil {
		name := d.ID[strings.LastIndexByte(d.ID, '/')+1:]
		if slices.Contains(reservedNames(), strings.ToLower(name)) {
			return api.InvalidAttribute("name", name+" is reserved for an endpoint; choose another name")
		}
		for _, other := range realms {
			if other.ID != d.ID && strings.EqualFold(string(realm.Name(other.ID).Key()), string(realm.Name(d.ID).Key())) {
				return api.Error{Status: http.StatusConflict, Message: "The realm " + other.ID + " has the same name, apart from case or invisible characters: choose another name"}
			}
		}
		added = append(added, strings.TrimPrefix(d.ID, "/"))
	}
	if name, other := realm.FindAliasConflict(realm.Name(d.ID), added, realms); other != "" {
		return api.Error{Status: http.StatusConflict, Message: name + " is an alias of the realm " + string(other) + ": choose another name, or remove that alias"}
	}
	return nil
}
