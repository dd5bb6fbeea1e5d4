package admin

import (
	"cmp"
	"context"
	"strings"
	"time"

	"sojourn/http/api"
	"sojourn/http/journeyhistory"
	"sojourn/http/logbook"
	"sojourn/internal/realm"
)

// healthLookupTime limits the wait for the versions of journeys, because the statistics are needed most in an outage.
const healthLookupTime = time.Second

// ignoreReplacedVersions removes from the health of each journey the logins that ran an earlier version, or a journey
// that has been deleted, and marks the default journeys. If the versions cannot be read, the logins stay.
func (c Cluster) ignoreReplacedVersions(r *api.Request, all []logbook.Health) {
	ctx, cancel := context.WithTimeout(r.Context(), healthLookupTime)
	defer cancel()
	for i, health := range all {
		if !health.HasIncidents() {
			continue
		}
		settings, err := r.RealmSettings(realm.Name(health.Realm))
		if err != nil {
			continue
		}
		health.IsDefault = health.Journey == settings.DefaultTree
		err = c.ReadJourneys(ctx, realm.Name(health.Realm), func(h *journeyhistory.History) error {
			changed, at, exists := h.FindLastChange(c.Derived(settings.SignIn), cmp.Or(health.Journey, settings.DefaultTree))
			isGenerated := health.Journey == "" || strings.Contains(health.Journey, "/")
			switch {
			case exists:
				health.IgnoreBefore(at, changed)
			case !isGenerated:
				health = logbook.Health{Realm: health.Realm, Journey: health.Journey, Succeeded: health.Succeeded, LastSuccess: health.LastSuccess}
			}
			return nil
		})
		if err == nil {
			all[i] = health
		}
	}
}
