// Package userimport imports a file of users through the REST API, for the command line and the
// console.
package userimport

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/userfile"
)

// Importer imports files of users into one realm.
type Importer struct {
	client.ImportOptions

	Options userfile.Options
	DryRun  bool
	// MFAGroups is the realm setting mfa.groups, which ReadPolicy reads.
	MFAGroups []string

	mfaMode   string    // the realm setting mfa.mode
	predictor predictor // only a dry run needs it
}

// ReadPolicy reads what the import must know about the realm: the groups that carry a role, the MFA
// policy and, for a dry run, the existing users.
func (im *Importer) ReadPolicy(ctx context.Context, c *client.Client, realm string) error {
	settings, err := c.SettingsInForce(ctx, realm)
	if err != nil {
		return fmt.Errorf("import users: read the settings of realm %s: %w", realm, err)
	}
	roles := &im.Options.Roles
	targets := map[string]any{
		"roles.administrators": &roles.Administrators, "roles.support": &roles.Support, "roles.readers": &roles.Readers,
		"mfa.mode": &im.mfaMode, "mfa.groups": &im.MFAGroups, "account.uniqueEmail": &im.predictor.uniqueEmail,
	}
	for _, setting := range settings {
		if target := targets[setting.Setting]; target != nil {
			if err := json.Unmarshal(setting.Value, target); err != nil {
				return fmt.Errorf("import users: read the setting %s: %w", setting.Setting, err)
			}
		}
	}
	im.Options.CurrentGroups = func(name string) ([]string, error) {
		if !im.Overwrite { // an existing user is not changed, and a new user has no groups
			return nil, nil
		}
		user, err := c.User(ctx, realm, name)
		if client.IsStatus(err, http.StatusNotFound) {
			return nil, nil
		}
		return identity.Identity{Attributes: user.Attributes}.Groups(), err
	}
	if !im.DryRun {
		return nil
	}
	if err := im.loadUsers(ctx, c, realm, client.UserQuery{}); err != nil {
		return fmt.Errorf("import users: list the users of realm %s: %w", realm, err)
	}
	return nil
}

// Import streams the users in a file to the server, and calls progress with the number of entries that
// are done. The result is nil if the import did not start. Invalid entries are counted in the result,
// and are not an error.
func (im *Importer) Import(ctx context.Context, c *client.Client, realm string, input io.Reader, progress func(done int)) (*Result, error) {
	entries, err := im.openEntries(input)
	if err != nil {
		return nil, err
	}
	defer entries.stop()
	var report wire.ImportReport
	if im.DryRun {
		entries.onUser = func(user userfile.User) { im.predictor.predict(&report, entries.entry, user, im.ImportOptions) }
		_, err = io.Copy(io.Discard, entries)
	} else {
		report, err = c.ImportUsersWith(ctx, realm, entries, im.ImportOptions, func(r wire.ImportReport) {
			progress(r.Created + r.Replaced + r.Existing + r.Failed + entries.result.Failed)
		})
	}
	if err != nil {
		err = fmt.Errorf("import users: %w; it is safe to run the same import again", err)
	}
	return entries.finish(report), err
}

// ReviseWarnings adds and removes the warnings of a final result that depend on the realm's settings.
func (im *Importer) ReviseWarnings(result *Result) {
	if im.mfaMode == "journey" && result.HasFactors {
		result.Warnings = append(result.Warnings, userfile.Finding{Text: "the realm setting mfa.mode is journey, so a journey may let users in without their second factor: set it to enrolled"})
	}
	if result.HasFactors && result.Existing > 0 {
		result.Warnings = append(result.Warnings, userfile.Finding{Text: "users who were there already did not get second factors from this file: if they came from another file, repeat the import with --overwrite"})
	}
	if im.mfaMode == "always" || slices.Contains(im.MFAGroups, userfile.MFAGroup) {
		result.Warnings = slices.DeleteFunc(result.Warnings, func(f userfile.Finding) bool { return f.Text == userfile.WarningMFAGroup })
	}
}

// ParseGroupMappings converts texts of the form FROM=TO to userfile.Options.Groups. An empty TO leaves the
// group out.
func ParseGroupMappings(mappings []string) (identity.GroupMapping, error) {
	groups := identity.GroupMapping{}
	for _, mapping := range mappings {
		from, to, ok := CutMapping(mapping)
		if !ok {
			return nil, fmt.Errorf("%q is not FROM=TO", mapping)
		}
		targets := groups[from]
		if to != "" {
			targets = append(targets, to)
		}
		groups[from] = targets
	}
	return groups, nil
}

// CutMapping splits "FROM=TO" at the last "=", because FROM may be a distinguished name.
func CutMapping(mapping string) (from, to string, ok bool) {
	i := strings.LastIndexByte(mapping, '=')
	if i <= 0 {
		return "", "", false
	}
	return strings.TrimSpace(mapping[:i]), strings.TrimSpace(mapping[i+1:]), true
}
