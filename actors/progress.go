package actors

import (
	"context"
	"time"

	"sojourn/actors/catalog"
	"sojourn/actors/journey"
	"sojourn/internal/realm"
)

// Progress describes how one request has moved a login through its journey. Unlike a Report, it also
// covers a start that is not stored, and it never repeats the nodes of a replayed start. The slices
// are shared and must not be modified.
type Progress struct {
	journey.Attribution

	Realm   realm.Name
	Tree    string
	Started time.Time
	// From and To hold the login's current node in each nested journey, before and after the request.
	// From is empty if the request has started the login, or is the first answer to a background login.
	From, To []journey.Frame
	Visits   []journey.Visit
	// Done is set if the login has finished.
	Done *journey.Done
}

// attributeLogin returns the version and the application under which a new login is counted.
func (js *Journeys) attributeLogin(ctx context.Context, req *journey.StartRequest, plan *catalog.Plan, settings *realm.Settings) journey.Attribution {
	var gotoURL string
	if values := req.Request.Parameters["goto"]; len(values) > 0 {
		gotoURL = values[0]
	}
	return js.config.Catalog.AttributeLogin(ctx, plan, settings, gotoURL)
}

// reportProgress completes p from the login's new state, and passes it to Config.OnProgress. A login that
// chooses among several journeys starts with the choice.
func (js *Journeys) reportProgress(p Progress, state *journey.State) {
	if js.config.OnProgress == nil || isChoice(state.Tree) {
		return
	}
	if len(p.From) > 0 && isChoice(p.From[0].Tree) {
		p.From = nil
	}
	p.Attribution, p.Tree, p.Started, p.To = state.Attribution, state.Tree, state.Started, state.Frames
	js.config.OnProgress(p)
}

// isChoice reports whether name is that of a generated journey that offers a choice of journeys.
func isChoice(name string) bool {
	_, ok, _ := journey.ParseChoiceName(name)
	return ok
}
