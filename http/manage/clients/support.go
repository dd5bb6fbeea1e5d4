package clients

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// runsOldRelease reports whether the member runs release 0.3.0 or earlier, which stores the client
// settings of later releases and ignores them. It recognizes those releases by the absence of MFA
// policy settings.
func runsOldRelease(ctx context.Context, c *client.Client, realmPath string) (bool, error) {
	all, err := c.SettingsInForce(ctx, realmPath)
	if err != nil {
		return false, fmt.Errorf("read the settings of realm %s: %w", realmPath, err)
	}
	return !slices.ContainsFunc(all, func(s wire.SettingInForce) bool {
		return s.Document == realm.DocumentSojourn && s.Setting == "mfa.mode"
	}), nil
}

// checkSupport returns an error if the member runs a release that would ignore one of the options.
func (o Options) checkSupport(ctx context.Context, c *client.Client, realmPath string) error {
	var refusal string
	switch {
	case valueOf(o.RequireMFA):
		refusal = "the member runs release 0.3.0 or earlier, which cannot enforce an MFA policy"
	case len(o.Groups) > 0:
		refusal = "--group cannot be used, because the server runs release 0.3.0, which would allow every user"
	case len(o.ClaimGroups) > 0:
		refusal = "the member runs release 0.3.0 or earlier, which would ignore --claim-group"
	case o.JWT != nil || o.Audiences != nil:
		refusal = "the member runs release 0.3.0 or earlier, which would ignore --jwt and --audience"
	case valueOf(o.BackchannelLogout) != "":
		refusal = "the member runs release 0.3.0 or earlier, which would ignore --backchannel-logout"
	case valueOf(o.Device):
		refusal = "the member runs release 0.3.0 or earlier, which has no device flow"
	default:
		return nil
	}
	old, err := runsOldRelease(ctx, c, realmPath)
	if old {
		return errors.New(refusal + ": upgrade all members first")
	}
	return err
}

// WarnOfMissingReferences returns a warning for each group and journey in the options that does not
// exist, and is therefore likely to be mistyped. It ignores lookups that fail.
func (o Options) WarnOfMissingReferences(ctx context.Context, c *client.Client, realmPath string) (warnings []Note) {
	for _, group := range o.Groups {
		if _, err := c.Group(ctx, realmPath, group); client.IsStatus(err, http.StatusNotFound) {
			warnings = append(warnings, warningf(`realm %s has no group %q yet: check the name with "sojourn groups list"`, realmPath, group))
		}
	}
	if journey := valueOf(o.Journey); journey != "" && journey != realm.Unset {
		if _, err := c.Tree(ctx, realmPath, journey); client.IsStatus(err, http.StatusNotFound) {
			warnings = append(warnings, warningf(`realm %s has no journey %q, so every login to this client fails; "sojourn journeys list" shows all`, realmPath, journey))
		}
	}
	return warnings
}
