package clients

import (
	"context"
	"net/http"

	"sojourn/http/client"
	"sojourn/http/manage/journeys"
	"sojourn/internal/realm"
)

// WarnOfMissingReferences returns a warning for each group and journey in the options that does not
// exist, and is therefore likely to be mistyped. It ignores lookups that fail.
func (o Options) WarnOfMissingReferences(ctx context.Context, c *client.Client, realmPath string) (warnings []Note) {
	for _, group := range o.Groups {
		if _, err := c.Group(ctx, realmPath, group); client.IsStatus(err, http.StatusNotFound) {
			warnings = append(warnings, warningf(`realm %s has no group %q yet: check the name with "sojourn groups list"`, realmPath, group))
		}
	}
	if journey := valueOf(o.Journey); journey != "" && journey != realm.Unset {
		if journeys.IsMissing(ctx, c, realmPath, journey) {
			warnings = append(warnings, warningf(`realm %s has no journey %q, so every login to this client fails; "sojourn journeys list" shows all`, realmPath, journey))
		}
	}
	return warnings
}
