package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"

	"sojourn/cmd/internal/builtin"
	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/clients"
	"sojourn/http/manage/providers"
	"sojourn/http/manage/userimport"
	"sojourn/http/wire"
	"sojourn/internal/keycloak"
	"sojourn/internal/realm/settings"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/userfile"
)

// keycloakMove applies the plan for one Keycloak realm. Each step adds only what is missing, so an
// interrupted import can be repeated.
type keycloakMove struct {
	env       Env
	source    *keycloak.Realm
	plan      keycloak.Plan
	realmPath string
	users     *userImport

	isNew  bool // whether the realm did not exist before
	failed int  // the number of groups, clients and identity providers that the server rejected
}

// run imports the Keycloak realm and prints the report. The settings come before the users, so that no
// user can log in before the MFA policy applies.
func (m *keycloakMove) run(ctx context.Context, c *client.Client) error {
	m.printf("Keycloak realm %s becomes realm %s", m.source.Name, m.realmPath)
	var err error
	for _, step := range []func(context.Context, *client.Client) error{m.createRealm, m.applySettings, m.addJourneys, m.addGroups, m.addProviders, m.addClients, m.importUsers} {
		if err = step(ctx, c); err != nil {
			break
		}
	}
	for _, text := range m.plan.LeftOut {
		m.printf("left out: %s", text)
	}
	for _, text := range m.plan.Warnings {
		m.printf("warning: %s", text)
	}
	if err == nil && m.failed > 0 {
		err = fmt.Errorf("the server rejected %d groups, clients or identity providers: fix them in the export and run the import again", m.failed)
	}
	if err != nil {
		return fmt.Errorf("import the Keycloak realm %s: %w", command.Printable(m.source.Name), err)
	}
	return nil
}

func (m *keycloakMove) printf(format string, args ...any) {
	fmt.Fprintln(m.env.Stderr, command.Printable(fmt.Sprintf(format, args...)))
}

// canRead reports whether the realm exists on the server, which a dry run does not ensure.
func (m *keycloakMove) canRead() bool { return !m.isNew || !m.users.DryRun }

// add creates a group, client or identity provider unless it exists or this is a dry run. A rejected
// item is counted and does not stop the import.
func (m *keycloakMove) add(what string, exists bool, create func() error) error {
	switch {
	case exists:
		m.printf("%s already exists and was not changed", what)
	case m.users.DryRun:
		m.printf("would add %s", what)
	default:
		err := create()
		switch {
		case client.IsStatus(err, http.StatusBadRequest), client.IsStatus(err, http.StatusConflict):
			m.failed++
			m.printf("could not add %s: %v", what, err)
		case err != nil:
			return fmt.Errorf("add %s: %w", what, err)
		default:
			m.printf("added %s", what)
		}
	}
	return nil
}

func (m *keycloakMove) createRealm(ctx context.Context, c *client.Client) error {
	realms, err := c.Realms(ctx)
	if err != nil {
		return fmt.Errorf("list the realms: %w", err)
	}
	m.isNew = !slices.ContainsFunc(realms, func(other string) bool { return strings.EqualFold(other, m.realmPath) })
	switch {
	case !m.isNew:
	case m.users.DryRun:
		m.printf("would create realm %s", m.realmPath)
	default:
		if err := c.CreateRealm(ctx, path.Dir(m.realmPath), path.Base(m.realmPath)); err != nil {
			return fmt.Errorf("create realm %s: %w", m.realmPath, explainCreateRealmError(m.realmPath, err))
		}
		m.printf("created realm %s", m.realmPath)
	}
	return nil
}

// applySettings enables OpenID Connect and stores the plan's settings.
func (m *keycloakMove) applySettings(ctx context.Context, c *client.Client) error {
	changes, err := m.chooseSettings(ctx, c)
	if err != nil {
		return err
	}
	verb := "would set"
	if !m.users.DryRun {
		verb = "set"
		notes, err := clients.EnsureOpenIDProvider(ctx, c, m.realmPath, false)
		printNotes(m.env, notes)
		if err != nil {
			return err
		}
	}
	for _, document := range slices.Sorted(maps.Keys(changes)) {
		values, err := json.Marshal(changes[document])
		if err != nil {
			return err
		}
		body, _, _, err := settings.Normalize(document, false, values)
		if err == nil && !m.users.DryRun {
			err = c.ChangeSettings(ctx, m.realmPath, document, body)
		}
		if err != nil {
			return fmt.Errorf("set %s of %s: %w", document, m.realmPath, err)
		}
		m.printf("%s %s: %s", verb, document, values)
	}
	return nil
}

// chooseSettings returns the settings to change, by document and path. Without --overwrite, it omits
// the settings that an existing realm has set itself, except the MFA policy.
func (m *keycloakMove) chooseSettings(ctx context.Context, c *client.Client) (map[string]map[string]any, error) {
	var current []wire.SettingInForce
	if m.canRead() {
		var err error
		if current, err = c.SettingsInForce(ctx, m.realmPath); err != nil {
			return nil, fmt.Errorf("read the settings of realm %s: %w", m.realmPath, err)
		}
	}
	changes := map[string]map[string]any{}
	for _, s := range m.plan.Settings {
		var inForce wire.SettingInForce
		if i := slices.IndexFunc(current, func(other wire.SettingInForce) bool { return other.Document == s.Document && other.Setting == s.Path }); i >= 0 {
			inForce = current[i]
		}
		s, isPolicy := s.Tighten(inForce.Value)
		value, err := json.Marshal(s.Value)
		switch {
		case err != nil:
			return nil, err
		case string(inForce.Value) == string(value):
		case inForce.Origin == "realm" && !m.isNew && !m.users.Overwrite && !isPolicy:
			m.printf("warning: %s stays %s instead of %s; to change it, pass --overwrite", s.Path, inForce.Value, value)
		case changes[s.Document] == nil:
			changes[s.Document] = map[string]any{s.Path: s.Value}
		default:
			changes[s.Document][s.Path] = s.Value
		}
	}
	if subject := slices.IndexFunc(current, func(s wire.SettingInForce) bool { return s.Setting == "sojournConfig.subject" }); subject >= 0 &&
		current[subject].Origin == "realm" && string(current[subject].Value) != `"id"` {
		m.printf("warning: the claim sub of realm %s is the user name, but applications know Keycloak's user IDs: set sojournConfig.subject to id", m.realmPath)
	}
	return changes, nil
}

func (m *keycloakMove) addJourneys(ctx context.Context, c *client.Client) error {
	if m.users.DryRun {
		m.printf("would add the built-in journeys %s", strings.Join(m.plan.Journeys, ", "))
		return nil
	}
	export, err := builtin.LoadJourneys(m.plan.Journeys...)
	if err != nil {
		return err
	}
	return addMissingJourneys(ctx, m.env, c, m.realmPath, export)
}

func (m *keycloakMove) addGroups(ctx context.Context, c *client.Client) error {
	existing := map[string]bool{}
	if m.canRead() {
		for group, err := range c.Groups(ctx, m.realmPath) {
			if err != nil {
				return fmt.Errorf("list the groups: %w", err)
			}
			existing[identity.Key(group.Name)] = true
		}
	}
	for _, group := range m.plan.Groups {
		if err := m.add("group "+group.Name, existing[identity.Key(group.Name)], func() error {
			_, err := c.CreateGroup(ctx, m.realmPath, group.Name, wire.GroupFields{Description: &group.Description})
			return err
		}); err != nil {
			return err
		}
		existing[identity.Key(group.Name)] = true
	}
	return nil
}

func (m *keycloakMove) addProviders(ctx context.Context, c *client.Client) (err error) {
	var existing []providers.Provider
	if m.canRead() {
		if existing, err = providers.List(ctx, c, m.realmPath); err != nil {
			return err
		}
	}
	for _, provider := range m.plan.Providers {
		exists := slices.ContainsFunc(existing, func(other providers.Provider) bool { return other.Name == provider.Name })
		if err := m.add("identity provider "+provider.Name, exists, func() error {
			result, err := providers.Import(ctx, c, m.realmPath, provider.Name, provider.Body)
			printProviderNotes(m.env, result)
			return err
		}); err != nil {
			return err
		}
	}
	return nil
}

func (m *keycloakMove) addClients(ctx context.Context, c *client.Client) (err error) {
	var existing []clients.Client
	if m.canRead() {
		if existing, err = clients.List(ctx, c, m.realmPath); err != nil {
			return err
		}
	}
	for _, app := range m.plan.Clients {
		body, err := json.Marshal(app.Body)
		if err != nil {
			return err
		}
		exists := slices.ContainsFunc(existing, func(other clients.Client) bool { return other.ID == app.Name })
		if err := m.add("client "+app.Name, exists, func() error { return c.CreateOAuthClient(ctx, m.realmPath, body) }); err != nil {
			return err
		}
	}
	return nil
}

// importUsers imports each file of users. Invalid users in one file do not prevent the import of the
// next file.
func (m *keycloakMove) importUsers(ctx context.Context, c *client.Client) (err error) {
	if m.canRead() {
		if err := m.users.ReadPolicy(ctx, c, m.realmPath); err != nil {
			return err
		}
	}
	if m.users.DryRun { // the plan's setting has not been stored
		m.users.MFAGroups = append(m.users.MFAGroups, userfile.MFAGroup)
	}
	total := &userimport.Result{DryRun: m.users.DryRun}
	for _, file := range m.source.UserFiles {
		var result *userimport.Result
		if result, err = m.users.importFile(ctx, c, m.realmPath, file); result != nil {
			total.Add(file, result)
		}
		if err != nil {
			break
		}
	}
	return cmp.Or(err, m.users.report(total))
}
