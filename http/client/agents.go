package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"

	"sojourn/http/wire"
)

// SetAgentPassword sets the password of an agent's profile, which ends its sessions. found is false if the realm has no such
// profile. It requires release 0.5.0.
func (c *Client) SetAgentPassword(ctx context.Context, realm, name string, password wire.Password) (found bool, err error) {
	path := realmPath(realm) + "/realm-config/agents"
	list, err := doJSON[struct{ Result []map[string]json.RawMessage }](ctx, c, request{method: http.MethodGet, path: path, query: url.Values{"_queryFilter": {"true"}}, admin: true})
	text := func(raw json.RawMessage) (s string) {
		_ = json.Unmarshal(raw, &s) // the server's metadata are strings
		return s
	}
	i := slices.IndexFunc(list.Result, func(profile map[string]json.RawMessage) bool { return text(profile["_id"]) == name })
	if err != nil || i < 0 {
		return false, err
	}
	profile := list.Result[i]
	profile["userpassword"] = wire.AppendString(nil, string(password))
	body, err := json.Marshal(profile)
	if err != nil {
		return true, err
	}
	return true, c.writeIfMatch(ctx, http.MethodPut, path+"/"+url.PathEscape(text(profile["_type"]))+"/"+url.PathEscape(name), text(profile["_rev"]), body)
}
