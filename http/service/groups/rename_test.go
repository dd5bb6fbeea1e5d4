package groups_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"sojourn/http/service/config"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
	"sojourn/internal/users/identity"
)

// rule is a document with one list of groups, for which format has a %s.
type rule struct {
	kind       realm.DocumentKind
	id, format string
}

const providerFormat = `{"_type":{"_id":"googleConfig"},"clientId":"c","clientSecret":"s","groupMappings":{"all":%s}}`

var (
	mfaRule       = rule{kind: realm.KindSettings, id: realm.DocumentSojourn, format: `{"mfa":{"groups":%s}}`}
	globalMFARule = rule{kind: realm.KindGlobal, id: realm.DocumentSojourn, format: `{"defaults":{"mfa":{"groups":%s}}}`}
	clientRule    = rule{kind: realm.KindClient, id: "wiki", format: `{"sojournConfig":{"allowedGroups":%s}}`}
	mappingRule   = rule{kind: realm.KindIdentityProvider, id: "okta", format: providerFormat}
	realmRules    = []rule{
		mfaRule, clientRule, mappingRule,
		{kind: realm.KindSettings, id: realm.DocumentSojourn, format: `{"roles":{"administrators":%s}}`},
		{kind: realm.KindSettings, id: realm.DocumentSojourn, format: `{"roles":{"support":%s}}`},
		{kind: realm.KindSettings, id: realm.DocumentSojourn, format: `{"roles":{"readers":%s}}`},
		{kind: realm.KindSettings, id: realm.DocumentProvider, format: `{"sojournConfig":{"dynamicClientGroups":%s}}`},
		{kind: realm.KindClient, id: "wiki", format: `{"sojournConfig":{"claimGroups":%s}}`},
	}
)

func (m *memoryStore) setRule(r rule, list string) {
	d := realm.Document{Kind: r.kind, Realm: realm.Root, ID: r.id, Rev: "1", Body: fmt.Appendf(nil, r.format, list)}
	m.documents[keyOf(d)] = d
}

func (m *memoryStore) body(kind realm.DocumentKind, id string) json.RawMessage {
	return m.documents[documentKey{kind: kind, id: id}].Body
}

func (m *memoryStore) expectRule(t *testing.T, r rule, list string) {
	t.Helper()
	var got, want any
	must(t, errors.Join(json.Unmarshal(m.body(r.kind, r.id), &got), json.Unmarshal(fmt.Appendf(nil, r.format, list), &want)))
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// rights describes what the stored rules grant and require, as the server decodes them.
func (m *memoryStore) rights(username string) string {
	user := m.users[username]
	s, _ := settings.Layers{Realm: map[string]json.RawMessage{
		realm.DocumentSojourn:  m.body(realm.KindSettings, realm.DocumentSojourn),
		realm.DocumentProvider: m.body(realm.KindSettings, realm.DocumentProvider),
	}}.Settings()
	client, _ := settings.DecodeStoredClient("wiki", m.body(realm.KindClient, "wiki"))
	return fmt.Sprintf("role %v, MFA %t, client %t, claim %t, dynamic clients %t", user.Role(s.Roles), s.MFA.IsRequired(realm.User, user.Groups()),
		client.AllowedGroups.Allows(user.Groups()), client.ClaimGroups.Allows(user.Groups()),
		s.Provider != nil && s.Provider.DynamicClients.AllowedGroups.Allows(user.Groups()))
}

func TestRenameUpdatesRulesAndKeepsRightsAfterEveryWrite(t *testing.T) {
	for _, r := range realmRules {
		for _, list := range []string{`["x","STAFF"]`, `["x","staff","team"]`} {
			s, store := newService(map[string][]string{"ann": {"staff"}, "bob": {"Staff"}, "cy": nil})
			store.setRule(r, list)
			member, outsider := store.rights("ann"), store.rights("cy")
			if member == outsider && r != mappingRule {
				t.Fatalf("%s has no effect", r.format)
			}
			store.afterWrite = func() {
				if got := []string{store.rights("ann"), store.rights("bob"), store.rights("cy")}; !slices.Equal(got, []string{member, member, outsider}) {
					t.Errorf("%s: after write %d, the rights are %q", r.format, store.writes, got)
				}
				if r == mappingRule { // a login must not put users into the old group
					store.expectRule(t, r, `["x","team"]`)
				}
			}
			_, err := remove(t, s, "staff", "team")
			must(t, err)
			store.expectRule(t, r, `["x","team"]`)
			if entries, _ := store.Documents(t.Context(), realm.KindChange, realm.Root); len(entries) == 0 {
				t.Errorf("%s: the history has no entry", r.format)
			}
		}
	}
}

func TestRenameDoesNotAdoptRulesOfTheNewName(t *testing.T) {
	for _, r := range append(slices.Clone(realmRules), globalMFARule) {
		s, store := newService(map[string][]string{"ann": {"staff"}})
		store.setRule(r, `["TEAM"]`)
		_, err := remove(t, s, "staff", "team")
		expectRefusal(t, err)
		expectGroups(t, s, "staff:1 ")
	}
}

func TestRenameIsRefusedForRulesThatItCannotChange(t *testing.T) {
	for want, tt := range map[string]struct {
		rule      rule
		realmsDir string
	}{
		"mfa.groups of the global settings sojourn":      {rule: globalMFARule},
		"sojournConfig.allowedGroups of the client wiki": {rule: clientRule, realmsDir: "/etc/realms"},
	} {
		s, store := newService(map[string][]string{"ann": {"staff"}})
		store.config.RealmsDir = tt.realmsDir
		store.setRule(tt.rule, `["staff"]`)
		if _, err := remove(t, s, "staff", "team"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want a refusal that names %s", err, want)
		}
		expectGroups(t, s, "staff:1 ")
		store.setRule(tt.rule, `["staff","team"]`)
		_, err := remove(t, s, "staff", "team")
		must(t, err)
		store.expectRule(t, tt.rule, `["staff","team"]`)
	}
}

func TestRenameIgnoresGlobalSettingsThatTheRealmOverrides(t *testing.T) {
	s, store := newService(map[string][]string{"ann": {"staff"}})
	store.setRule(globalMFARule, `["staff"]`)
	store.setRule(mfaRule, `[]`)
	_, err := remove(t, s, "staff", "team")
	must(t, err)
}

func TestRenameSeesConcurrentChangesOfRules(t *testing.T) {
	s, store := newService(map[string][]string{"ann": {"staff"}})
	store.setRule(clientRule, `["staff"]`)
	lists := []string{`["a","staff"]`, `["b","staff","team"]`} // one before the first transaction, and one before the last
	store.beforeRules = func() {
		if len(lists) == 0 || len(lists) == 1 && !store.users["ann"].InGroup("team") {
			return
		}
		d := realm.Document{Kind: realm.KindClient, Realm: realm.Root, ID: "wiki", Body: fmt.Appendf(nil, clientRule.format, lists[0])}
		lists = lists[1:]
		_, err := store.config.Apply(t.Context(), nil, func(tx *config.Tx) error { return tx.Write(t.Context(), realm.DocumentWrite{Document: d}) })
		must(t, err)
	}
	_, err := remove(t, s, "staff", "team")
	must(t, err)
	store.expectRule(t, clientRule, `["b","team"]`)
	expectGroups(t, s, "team:1 ")
}

// The next login would move such a user back to the old name, which no rule lists any more.
func TestRenameIsRefusedWhileAProviderGrantsTheNameWithoutMapping(t *testing.T) {
	s, store := newService(map[string][]string{"ann": nil})
	ann := store.users["ann"]
	store.users["ann"] = identity.Apply(ann, identity.SetAttributes{Attributes: ann.SyncProviderGroups("okta", []identity.GrantedGroup{{Name: "staff"}})})
	store.setRule(mfaRule, `["staff"]`)
	store.setRule(mappingRule, `[]`)
	_, err := remove(t, s, "staff", "team")
	expectRefusal(t, err)
	store.setRule(mappingRule, `[],"staff":["staff"]`)
	_, err = remove(t, s, "staff", "team")
	must(t, err)
	store.expectRule(t, mappingRule, `[],"staff":["team"]`)
}

// An empty list of allowed groups admits everyone, so a rule must keep the name of its last group.
func TestDeletingTheLastGroupOfARuleAdmitsNoOne(t *testing.T) {
	for _, r := range realmRules {
		s, store := newService(map[string][]string{"ann": {"staff"}, "cy": nil})
		store.setRule(r, `["staff"]`)
		outsider := store.rights("cy")
		_, err := remove(t, s, "staff", "")
		must(t, err)
		if store.rights("ann") != outsider || store.rights("cy") != outsider {
			t.Errorf("%s: ann has %s, and cy has %s, want %s", r.format, store.rights("ann"), store.rights("cy"), outsider)
		}
	}
}
