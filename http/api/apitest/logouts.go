package apitest

import (
	"context"

	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// noLogouts is an admin.Logouts for realms in which no client uses back-channel logout.
type noLogouts struct{}

func (noLogouts) Clients(context.Context, realm.Name) (map[string]*realm.Client, error) {
	return nil, nil
}

func (noLogouts) Status(context.Context, realm.Name, *realm.Client) (wire.LogoutStatus, error) {
	return wire.LogoutStatus{}, realm.ErrNoClient
}
