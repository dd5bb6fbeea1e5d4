package clients

import (
	"context"
	"fmt"
	"net/http"

	"sojourn/http/client"
	"sojourn/http/clientstatus"
)

// ListStatuses returns one page of a realm's OAuth clients with their recent activity.
func ListStatuses(ctx context.Context, c *client.Client, realmPath string, q client.ClientQuery) (clientstatus.Page, error) {
	page, err := c.OAuthClientStatuses(ctx, realmPath, q)
	if err != nil {
		return page, fmt.Errorf("read the status of clients in realm %s: %w", realmPath, err)
	}
	return page, nil
}

// GetStatus returns the recent activity of an OAuth client, and which requests it covers.
func GetStatus(ctx context.Context, c *client.Client, realmPath, id string) (clientstatus.Status, clientstatus.Coverage, error) {
	page, err := ListStatuses(ctx, c, realmPath, client.ClientQuery{ID: id, Limit: 1})
	if err != nil {
		return clientstatus.Status{}, page.Coverage, err
	}
	if len(page.Clients) == 0 || page.Clients[0].ID != id {
		return clientstatus.Status{}, page.Coverage, wrapError("read", realmPath, id, &client.Error{Status: http.StatusNotFound})
	}
	return page.Clients[0], page.Coverage, nil
}
