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
	"sojourn/http/wire"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// realms are the list of realms, and what all have in common.
func (c Config) realms() []api.Operation {
	return []api.Operation{
		{Method: "GET", Path: "authentication/authenticationtrees", Run: treeDefaults},
		{Method: "GET", Path: "realms", Access: api.Reader, Run: c.queryRealms},
		{Method: "POST", Path: "realms", Action: "create", Run: c.createRealm},
		{Method: "GET", Path: "realms/{id}", Run: c.readRealm},
		{Method: "PUT", Path: "realms/{id}", Run: c.putRealm},
		{Method: "DELETE", Path: "realms/{id}", Run: c.deleteRealm},
		{Method: "POST", Path: "sojourn/backup", Action: "restoreRealm", Run: c.restoreRealm},
	}
}

func treeDefaults(r *api.Request) error {
	kind := api.ResourceType{ID: "EMPTY", Name: "Authentication Trees Configuration"}
	body, err := api.WithMeta(json.RawMessage("{}"), "", wire.Rev(nil), kind)
	if err != nil {
		return err
	}
	return api.Show(r, body, wire.Rev(nil))
}

// realmBody is a realm as AM's API has it. ParentPath is nil for the top level.
type realmBody struct {
	ParentPath *string  `json:"parentPath"`
	Active     *bool    `json:"active"`
	Name       string   `json:"name"`
	Aliases    []string `json:"aliases"`
}

// realmID is AM's id of a realm: its path in base64.
func realmID(n realm.Name) string { return base64.RawURLEncoding.EncodeToString([]byte(n)) }

func realmOfPath(r *api.Request) (realm.Name, error) {
	raw, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(api.ResourceName(r), "="))
	if err != nil {
		return "", realm.ErrNoDocument
	}
	name, err := realm.Parse(string(raw))
	if err != nil || string(name) != string(raw) {
		return "", realm.ErrNoDocument
	}
	return r.StoredRealm(name)
}

// rootDocument stands for the top level, which is stored nowhere.
func rootDocument() realm.Document {
	body := json.RawMessage(`{"active":true,"aliases":[],"name":"/","parentPath":null}`)
	return realm.Document{Kind: realm.KindRealm, Realm: realm.Root, ID: string(realm.Root), Body: body, Rev: wire.Rev(body)}
}

// asRealms answers with documents of realms.
func (c Config) asRealms() documents {
	return documents{Config: c, kind: realm.KindRealm, show: func(_ *api.Request, d realm.Document) (json.RawMessage, error) {
		return api.WithMeta(d.Body, realmID(realm.Name(d.ID)), d.Rev, nil)
	}}
}

func (c Config) realmDocument(r *api.Request) (realm.Document, error) {
	name, err := realmOfPath(r)
	switch {
	case err != nil:
		return realm.Document{}, err
	case name == realm.Root:
		return rootDocument(), nil
	}
	return c.Documents.Document(r.Context(), realm.KindRealm, realm.Root, string(name))
}

func (c Config) readRealm(r *api.Request) error {
	d, err := c.realmDocument(r)
	return c.asRealms().shown(r, d, err)
}

func (c Config) queryRealms(r *api.Request) error {
	documents, err := c.Documents.Documents(r.Context(), realm.KindRealm, realm.Root)
	if err != nil {
		return err
	}
	return c.asRealms().listed(r, append([]realm.Document{rootDocument()}, documents...))
}

// errInactive says what an inactive realm would promise.
var errInactive = api.BadRequest("Realms cannot be deactivated: delete the realm, or disable its journeys")

// newRealm reads a request's body as a realm and makes the document that is
// stored for it.
func newRealm(r *api.Request) (realm.Document, error) {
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

func (c Config) createRealm(r *api.Request) error {
	d, err := newRealm(r)
	if err != nil {
		return err
	}
	if err := c.checkNames(r, d, nil); err != nil {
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
	if d, err = c.made(r, d); err != nil {
		return err
	}
	return c.asRealms().written(r, d, true, realmID(realm.Name(d.ID)))
}

// putRealm changes the aliases of a realm that exists; a realm keeps its name.
func (c Config) putRealm(r *api.Request) error {
	old, err := c.realmDocument(r)
	if err != nil {
		return err
	}
	if old.ID == string(realm.Root) {
		return api.Error{Status: http.StatusForbidden, Message: "The top-level realm cannot be changed"}
	}
	d, err := newRealm(r)
	if err != nil {
		return err
	}
	if realm.Name(d.ID).Key() != realm.Name(old.ID).Key() {
		return api.InvalidAttribute("name", "a realm cannot be renamed; create a new realm instead")
	}
	d.ID = old.ID
	if err := c.checkNames(r, d, &old); err != nil {
		return err
	}
	d, _, err = c.write(r, d)
	if err != nil {
		return err
	}
	return c.asRealms().shown(r, d, nil)
}

// deleteRealm removes a realm and all that is in it: a realm that is made again
// under its name must start empty. One with realms below it stays.
func (c Config) deleteRealm(r *api.Request) error {
	p, err := api.Precondition(r)
	if err != nil {
		return err
	}
	d, err := c.realmDocument(r)
	if err != nil {
		return err
	}
	if d.ID == string(realm.Root) {
		return api.Error{Status: http.StatusForbidden, Message: "The top-level realm cannot be deleted"}
	}
	if !api.Matches(p, d.Rev) {
		return realm.ErrConflict
	}
	all, err := c.Documents.Documents(r.Context(), realm.KindRealm, realm.Root)
	if err != nil {
		return err
	}
	for _, other := range all {
		if strings.HasPrefix(other.ID, d.ID+"/") {
			return api.Error{Status: http.StatusConflict, Message: "The realm has subrealms: delete them first"}
		}
	}
	if err := c.Documents.Writable(realm.KindRealm); err != nil { // before its users go
		return err
	}
	if err := c.empty(r, realm.Name(d.ID)); err != nil {
		return err
	}
	if _, err := c.Documents.DeleteDocument(r.Context(), realm.KindRealm, realm.Root, d.ID, p); err != nil {
		return err
	}
	return c.asRealms().shown(r, d, nil)
}

const (
	page = 500
	// removals is how many users go at a time: the store writes them together.
	removals = 32
)

func (c Config) empty(r *api.Request, in realm.Name) error {
	for after := ""; ; { // from the last name on: who is gone still costs whoever reads past
		some, err := c.Users.Identities(r.Context(), in, after, page)
		if err != nil {
			return err
		}
		if len(some) == 0 {
			if after == "" {
				break
			}
			after = "" // for those who came meanwhile
			continue
		}
		if err := c.removeUsers(r.Context(), r, in, some); err != nil {
			return err
		}
		after = some[len(some)-1].Name
	}
	if err := c.expelAll(r, in); err != nil {
		return err
	}
	for _, kind := range append(realm.RealmScopedKinds(), realm.KindVersion) {
		documents, err := c.Documents.Documents(r.Context(), kind, in)
		if err != nil {
			return err
		}
		for _, d := range documents {
			_, err := c.Documents.DeleteDocument(r.Context(), kind, in, d.ID, realm.Precondition{})
			if err != nil && !errors.Is(err, realm.ErrNoDocument) {
				return err
			}
		}
	}
	return nil
}

// removeUsers ends their sessions before and after: if the request ends in between, the next
// one does not know whose they were, and a login that was under way must not come through.
func (c Config) removeUsers(ctx context.Context, r *api.Request, in realm.Name, users []identity.Identity) error {
	names := make([]string, len(users))
	for i, u := range users {
		names[i] = u.Name
	}
	if err := c.expel(ctx, r, in, names); err != nil {
		return err
	}
	work, deleting := errgroup.WithContext(ctx)
	work.SetLimit(removals)
	for _, name := range names {
		work.Go(func() error {
			if err := c.Users.DeleteIdentity(deleting, in, name); !errors.Is(err, identity.ErrNotFound) {
				return err
			}
			return nil
		})
	}
	if err := work.Wait(); err != nil {
		return err
	}
	return c.expel(ctx, r, in, names)
}

// expelAll ends the sessions of users that are not kept here, such as a
// directory's.
func (c Config) expelAll(r *api.Request, in realm.Name) error {
	for last := (session.ID{}); ; {
		some, err := c.Sessions.ListByRealm(r.Context(), in, last, page)
		if err != nil || len(some) == 0 {
			return err
		}
		names := make([]string, len(some))
		for i, x := range some {
			names[i], last = x.Principal.Username, x.ID
		}
		slices.Sort(names)
		if err := c.expel(r.Context(), r, in, slices.Compact(names)); err != nil {
			return err
		}
	}
}

func (c Config) expel(ctx context.Context, r *api.Request, in realm.Name, names []string) error {
	return c.Sessions.EndForDeletedAccounts(r.Acting(ctx), session.Cause{Reason: session.Destroyed, By: r.By}, in, names...)
}

// reservedNames are those that AM lets no realm have: its endpoints, which in the short
// form of a path stand where a realm's name may.
func reservedNames() []string {
	return []string{
		"agents", "api", "applications", "applicationtypes", "authenticate", "cache", "conditiontypes", "dashboard",
		"decisioncombiners", "docs", "email", "global-audit", "global-config", "groups", "health", "metrics", "policies",
		"push", "realm-audit", "realm-config", "realms", "records", "resourcetypes", "root", "scripts", "selfservice",
		"serverinfo", "sessions", "subjectattributes", "subjecttypes", "things", "timetravel", "token", "tokens", "users",
	}
}

// checkNames judges the aliases that d gets beside those of old, and the name as well
// where old is nil, as d is then a new realm. What is stored already was taken by an
// earlier release, and does not stand in the way of other changes.
func (c Config) checkNames(r *api.Request, d realm.Document, old *realm.Document) error {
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
