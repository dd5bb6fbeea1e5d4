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
func (plainSignIn) Derived(realm.SignIn) catalog.Derived                   { return catalog.Derived{} }
func (plainSignIn) SupportsSwitches() bool                                 { return true }
