package journeys

import (
	"fmt"
	"net/http"
	"slices"
	"time"

	"sojourn/actors/tree"
	"sojourn/http/changelog"
	"sojourn/http/client"
)

// shownVersion describes the version of a published journey that a request has selected.
type shownVersion struct {
	// Number is zero if the version is not known, because it is older than all retained versions.
	Number    int
	IsCurrent bool
	// IsMissing is true if the version is not retained, so that the current version is shown instead.
	IsMissing bool
}

// selectVersion replaces the shown journey with the version that v.Login ran, or else with the version in the
// parameter "version". That parameter refers to the outermost journey of the breadcrumb.
func (v *view) selectVersion() error {
	r, number := v.request, 0
	if len(v.via) == 0 {
		number = selectedSegment(r).Version
	}
	if number == 0 && v.Login == nil {
		v.loadCurrentVersion()
		return nil
	}
	versions, err := r.Client.JourneyVersions(r.Context(), r.RealmPath(), v.Name)
	if err != nil {
		return err
	}
	if v.Login != nil {
		number = v.Login.findVersion(v.Name, versions)
	}
	v.Version = &shownVersion{Number: number, IsCurrent: number == versions[0].Number, IsMissing: number == 0}
	if v.Version.IsCurrent || v.Version.IsMissing {
		return nil
	}
	raw, err := r.Client.ExportJourneyVersion(r.Context(), r.RealmPath(), v.Name, number)
	if v.Version.IsMissing = client.IsStatus(err, http.StatusConflict); v.Version.IsMissing {
		return nil
	}
	if err == nil {
		v.journey, err = tree.DecodeJourney(raw)
	}
	if err != nil {
		return fmt.Errorf("load version %d of the journey %q: %w", number, v.Name, err)
	}
	v.Tree, v.set = v.journey.Tree, v.set.WithExport(tree.Export{Journeys: []tree.Journey{v.journey}})
	return nil
}

// loadCurrentVersion sets v.CurrentVersion. A journey is still shown if its history is unavailable.
func (v *view) loadCurrentVersion() {
	r := v.request
	if versions, err := r.Client.JourneyVersions(r.Context(), r.RealmPath(), v.Name); err == nil && len(versions) > 0 {
		v.CurrentVersion = versions[0].Number
	}
}

// findVersion returns the version of the named journey that the login ran, or zero if versions, which is sorted
// newest first, does not reach back that far. A login records only the version of its outermost journey, so any
// other is found by the login's start, which has a precision of one second.
func (p *loginPath) findVersion(name string, versions []changelog.JourneyVersion) int {
	if p.Tree == name && p.Version != 0 {
		return p.Version
	}
	i := slices.IndexFunc(versions, func(v changelog.JourneyVersion) bool { return !v.Time.Truncate(time.Second).After(p.Began) })
	if i < 0 {
		return 0
	}
	return versions[i].Number
}
