// Package clients manages a realm's OAuth clients (applications) through the REST API. It holds the
// defaults and checks that the "sojourn clients" commands and the console share, and prints nothing.
package clients

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"sojourn/http/client"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// Values of Client.Status.
const (
	StatusActive   = "Active"
	StatusInactive = "Inactive"
)

// Errors about a client ID. Their texts are completed by the errors that wrap them.
var (
	ErrNotFound = errors.New("there is no client")
	ErrExists   = errors.New("already has a client")
)

// Client is an OAuth client as the "clients" commands print it.
type Client struct {
	ID              string   `json:"id"`
	Realm           string   `json:"realm"`
	Secret          string   `json:"secret,omitempty"`
	Public          bool     `json:"public"`
	Status          string   `json:"status"`
	Redirects       []string `json:"redirects"`
	LogoutRedirects []string `json:"logoutRedirects"`
	Origins         []string `json:"origins"`
	Scopes          []string `json:"scopes"`
	Journey         string   `json:"journey,omitempty"`
	RequireMFA      bool     `json:"requireMfa"`
	Role            string   `json:"role,omitempty"`
	StableID        string   `json:"stableId"`
	Groups          []string `json:"groups"`
	Name            string   `json:"name,omitempty"`
	URL             string   `json:"url,omitempty"`
	HasLogo         bool     `json:"hasLogo"`
	Issuer          string   `json:"issuer,omitempty"`
	AuthorizeURL    string   `json:"authorizeURL,omitempty"`
	TokenURL        string   `json:"tokenURL,omitempty"`
	UserInfoURL     string   `json:"userInfoURL,omitempty"`
	LogoutURL       string   `json:"logoutURL,omitempty"`

	GrantTypes []string `json:"grantTypes"`
	Device     bool     `json:"device"`
	DeviceURL  string   `json:"deviceURL,omitempty"`

	PasswordGrant bool `json:"passwordGrant,omitempty"`

	// NoEffect holds the paths of the settings that the field Ineffective lists.
	NoEffect    []string               `json:"noEffect,omitempty"`
	Ineffective []settings.Ineffective `json:"-"`

	Consent           bool     `json:"consent,omitempty"`
	Claims            []string `json:"claims,omitempty"`
	ClaimGroups       []string `json:"claimGroups,omitempty"`
	Audiences         []string `json:"audiences,omitempty"`
	AccessTokenFormat string   `json:"accessTokenFormat,omitempty"`

	// The lifetimes in seconds are zero if the realm's settings apply.
	AccessTokenLifetime  int64 `json:"accessTokenLifetime,omitempty"`
	RefreshTokenLifetime int64 `json:"refreshTokenLifetime,omitempty"`
	IDTokenLifetime      int64 `json:"idTokenLifetime,omitempty"`

	// Configuration is set by the commands if a preset is selected.
	Configuration []Step `json:"configuration,omitempty"`
	// Revision changes with each write.
	Revision string `json:"-"`

	BackchannelLogout          string `json:"backchannelLogout,omitempty"`
	BackchannelLogoutOnTimeout bool   `json:"backchannelLogoutOnTimeout,omitempty"`
}

// decode converts an OAuth client from the REST API's JSON to the form that the
// "clients" commands print.
func decode(decoder settings.ClientDecoder, realmPath string, raw json.RawMessage) (Client, error) {
	var named struct {
		ID       string `json:"_id"`
		Revision string `json:"_rev"`
	}
	if err := json.Unmarshal(raw, &named); err != nil {
		return Client{}, err
	}
	c, ineffective, decodeErr := decoder.DecodeAPI(named.ID, raw)
	if c == nil {
		return Client{}, decodeErr
	}
	list := func(values []string) []string { return append([]string{}, values...) } // an empty list must encode as [] instead of null
	app := Client{
		ID: c.ID, Revision: named.Revision, Realm: realmPath, Public: c.Public, Status: StatusActive,
		Redirects: list(c.RedirectURIs), LogoutRedirects: list(c.PostLogoutRedirectURIs), Origins: list(c.Origins), Scopes: list(c.Scopes), Journey: c.Journey,
		RequireMFA: c.RequireMFA, StableID: c.StableID,
		Groups: list(c.AllowedGroups), Name: c.Name[""], URL: c.HomeURL[""], HasLogo: c.Logo != "",
	}
	if role := c.ServiceRole(); role > realm.User {
		app.Role = role.String()
	}
	app.GrantTypes, app.Device = list(c.GrantTypes), c.AllowsDeviceFlow()
	app.PasswordGrant = c.AllowsPasswordGrant()
	app.Ineffective = append(ineffective, invalidSettings(decodeErr)...)
	for _, setting := range app.Ineffective {
		app.NoEffect = append(app.NoEffect, setting.Path)
	}
	app.NoEffect = slices.Compact(app.NoEffect)
	app.Audiences = list(c.Audiences)
	app.ClaimGroups = list(c.ClaimGroups)
	app.Claims = realm.FormatClaimMappings(c.ClaimMappings)
	app.Consent = !c.ImpliedConsent && realm.HasUsers(c.GrantTypes)
	app.AccessTokenFormat = describeTokenFormat(c)
	app.BackchannelLogout, app.BackchannelLogoutOnTimeout = c.BackchannelLogout.URI, c.BackchannelLogout.OnTimeout
	seconds := func(d time.Duration) int64 { return int64(d / time.Second) }
	app.AccessTokenLifetime, app.RefreshTokenLifetime, app.IDTokenLifetime = seconds(c.AccessTokenLifetime), seconds(c.RefreshTokenLifetime), seconds(c.IDTokenLifetime)
	if c.Disabled {
		app.Status = StatusInactive
	}
	return app, nil
}

// invalidSettings returns the settings that a client's joined decoding errors name. An older release
// may have stored their values without validation, and the server ignores them.
func invalidSettings(decodeErr error) (found []settings.Ineffective) {
	var joined interface{ Unwrap() []error }
	if !errors.As(decodeErr, &joined) {
		return nil
	}
	for _, err := range joined.Unwrap() {
		if invalid, ok := errors.AsType[*realm.SettingError](err); ok {
			found = append(found, settings.Ineffective{Path: invalid.Attribute, Reason: "Its value is invalid: " + invalid.Detail})
		}
	}
	return found
}

// describeTokenFormat returns the access token format that the client's own settings select, or ""
// if the realm decides.
func describeTokenFormat(c *realm.Client) string {
	switch {
	case realm.Provider{}.ForClient(c).AccessTokens.JWT:
		return "jwt"
	case c.Overrides != nil || c.AccessTokenFormat == realm.AccessTokenOpaque:
		return "opaque"
	}
	return ""
}

// List returns all OAuth clients of a realm.
func List(ctx context.Context, c *client.Client, realmPath string) ([]Client, error) {
	bodies, err := c.OAuthClientsWithoutDefaults(ctx, realmPath)
	all := make([]Client, len(bodies))
	decoder := settings.NewClientDecoder()
	for i, raw := range bodies {
		if err == nil {
			all[i], err = decode(decoder, realmPath, raw)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("list the clients of realm %s: %w", realmPath, err)
	}
	return all, nil
}

// Get returns an OAuth client, without its secret and endpoint URLs.
func Get(ctx context.Context, c *client.Client, realmPath, id string) (Client, error) {
	raw, err := c.OAuthClient(ctx, realmPath, id)
	if err != nil {
		return Client{}, wrapError("read", realmPath, id, err)
	}
	app, err := decode(settings.NewClientDecoder(), realmPath, raw)
	return app, wrapError("read", realmPath, id, err)
}

// wrapError adds the failed action, the OAuth client ID and the realm to err, and turns a 404
// into a "no such client" message. It returns nil if err is nil.
func wrapError(action, realmPath, id string, err error) error {
	if client.IsStatus(err, http.StatusNotFound) {
		return fmt.Errorf("%w %q in realm %s; \"sojourn clients list\" shows all", ErrNotFound, id, realmPath)
	}
	if err != nil {
		return fmt.Errorf("%s client %s in realm %s: %w", action, id, realmPath, err)
	}
	return nil
}

// LoadEndpoints sets the client's issuer and endpoint URLs from its realm's discovery document.
func (app *Client) LoadEndpoints(ctx context.Context, c *client.Client) error {
	urls, err := c.Discovery(ctx, app.Realm)
	if err != nil {
		return fmt.Errorf("cannot read the issuer and endpoint URLs from the discovery document: %w", err)
	}
	app.Issuer, app.AuthorizeURL, app.TokenURL, app.UserInfoURL, app.LogoutURL = urls.Issuer, urls.Authorization, urls.Token, urls.UserInfo, urls.EndSession
	if app.Device {
		app.DeviceURL = urls.DeviceAuthorization
	}
	return nil
}

// A Note is something that the administrator should know about an action that was carried out.
type Note struct {
	Text    string
	Warning bool
	// Command holds the arguments of the sojourn command that Text recommends, if any.
	Command []string
}

func warningf(format string, args ...any) Note {
	return Note{Text: fmt.Sprintf(format, args...), Warning: true}
}
