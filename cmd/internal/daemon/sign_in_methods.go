package daemon

import (
	"context"
	"errors"

	"sojourn/actors/catalog"
	"sojourn/actors/effect"
	"sojourn/cluster/placement"
	"sojourn/internal/realm"
)

// signInEnvironment implements admin.SignInEnvironment.
type signInEnvironment struct {
	*catalog.Catalog

	daemon *Daemon
}

func (e signInEnvironment) CanSendEmail() bool { return e.daemon.canSendEmail() }

func (e signInEnvironment) SupportsSwitches() bool {
	return e.daemon.store.Supports(placement.FeatureSignInMethods)
}

// withBuiltInTemplates reads stored documents, and the built-in email templates that a realm lacks. The journeys
// that a sign-in method provides need those.
type withBuiltInTemplates struct {
	stored  effect.DocumentReader
	builtIn realm.DocumentGetter
}

func (w withBuiltInTemplates) Document(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
	d, err := w.stored.Document(ctx, kind, r, id)
	if kind == realm.KindEmailTemplate && errors.Is(err, realm.ErrNoDocument) {
		return w.builtIn(kind, r, id)
	}
	return d, err
}
