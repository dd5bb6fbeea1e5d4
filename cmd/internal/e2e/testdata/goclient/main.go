// This program was written for release 0.3.0, and names a type from every package that the Go client
// exposes. Do not adapt it to a change in Sojourn: it must compile unchanged.
package main

import (
	"context"
	"fmt"

	"sojourn/actors/callback"
	"sojourn/actors/realm"
	"sojourn/http/client"
	"sojourn/http/logbook"
	"sojourn/http/wire"
)

var (
	_ func(client.Config) (*client.Client, error)                                               = client.New
	_ func(*client.Client, context.Context, client.Journey, wire.Step) (wire.Reply, error)      = (*client.Client).Answer
	_ func(*client.Client, context.Context, logbook.Query, logbook.By) ([]logbook.Count, error) = (*client.Client).CountLogins
	_ []callback.Callback                                                                       = wire.Step{}.Callbacks
)

func main() {
	for _, store := range []realm.JourneyStore{realm.InMemory, realm.CTS, realm.JWT} {
		fmt.Println(wire.AuthID{Store: store}.Store.String())
	}
}
