package apitest

import (
	"context"

	"sojourn/actors/catalog"
	"sojourn/internal/realm"
)

// plainSignIn is the admin.SignInEnvironment of a server without links and without email.
type plainSignIn struct{}

func (plainSignIn) TreeLinks(context.Context, realm.Name) *realm.TreeLinks { return nil }
func (plainSignIn) CanSendEmail() bool                                     { return false }
func (plainSignIn) SupportsSwitches() bool                                 { return true }

// Derived lists the provided journeys, but has none of their documents.
func (plainSignIn) Derived(s realm.SignIn) catalog.Derived {
	return catalog.Derived{Provided: s.ProvidedJourneys(false), BuiltIn: func(realm.DocumentKind, realm.Name, string) (realm.Document, error) {
		return realm.Document{}, realm.ErrNoDocument
	}}
}
