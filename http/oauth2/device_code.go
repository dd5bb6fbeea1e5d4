package oauth2

import (
	"errors"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"time"

	"sojourn/cts/grant"
	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// maxDeviceParamsBytes limits the stored parameters of one device authorization request.
const maxDeviceParamsBytes = 4 << 10

var errTooManyDeviceRequests = oauthError{
	http.StatusTooManyRequests, errSlowDown.code,
	"The client has too many pending device authorization requests: try again in a few minutes",
}

// deviceCodeResponse is a device authorization response (RFC 8628 section 3.2).
type deviceCodeResponse struct {
	DeviceCode  string `json:"device_code"`
	UserCode    string `json:"user_code"`
	URI         string `json:"verification_uri"`
	URIWithCode string `json:"verification_uri_complete"`
	URL         string `json:"verification_url"` // PingAM also sends the URI under this name
	Expires     int64  `json:"expires_in"`
	Interval    int64  `json:"interval,omitempty"`
}

// deviceCode serves the device authorization endpoint (RFC 8628 section 3.1).
func (s *Server) deviceCode(r *api.Request) error {
	form, err := r.Form()
	if err != nil {
		return err
	}
	c, err := s.requireClient(r, &paramReader{Query: form})
	if err != nil {
		return err
	}
	resp, err := s.startDeviceRequest(r, c, form)
	if oauthErr, ok := errors.AsType[oauthError](err); ok {
		s.logClientError(r, oauthErr, c.ID, "")
	}
	if err != nil {
		return err
	}
	return writeJSON(r, resp)
}

// startDeviceRequest validates and stores the device authorization request of the authenticated
// client c.
func (s *Server) startDeviceRequest(r *api.Request, c *realm.Client, form api.Query) (deviceCodeResponse, error) {
	params := selectParams(form, "scope", paramResource, "nonce", "acr_values", "max_age", "prompt", "code_challenge", "code_challenge_method", "request", "request_uri")
	params.Set("client_id", c.ID)
	f := &authorizeFlow{Server: s, r: r, params: api.Query(params.Encode()), forDevice: true}
	if len(f.params) > maxDeviceParamsBytes {
		return deviceCodeResponse{}, invalidRequest("The request is too long: shorten its parameters, such as nonce")
	}
	if err := f.resolveClient(); err != nil {
		return deviceCodeResponse{}, err
	}
	if err := f.validate(); err != nil {
		return deviceCodeResponse{}, err
	}
	settings := f.provider.DeviceFlow
	start := grant.DeviceStart{Realm: r.Realm, Client: c, Settings: settings, Params: string(f.params)}
	if c.Public {
		start.Network = callerNetwork(r.ClientIP())
	}
	deviceCode, userCode, err := s.config.Grants.StartDeviceRequest(r.Context(), start)
	if errors.Is(err, grant.ErrTooManyDeviceRequests) {
		r.Writer.Header()["Retry-After"] = []string{"60"}
		err = errTooManyDeviceRequests
	}
	uri := s.issuer(r) + "/" + pathDeviceUser
	return deviceCodeResponse{
		DeviceCode: deviceCode, UserCode: userCode, URI: uri, URL: uri, URIWithCode: appendQuery(uri, url.Values{paramUserCode: {userCode}}),
		Expires: int64(settings.Lifetime / time.Second), Interval: int64(settings.PollInterval / time.Second),
	}, err
}

// validateDeviceRequest is validateAuthRequest for a device authorization request, which has no
// redirect URI and so needs PKCE only if the realm requires it of all clients.
func validateDeviceRequest(req authRequest, client *realm.Client, provider *realm.Provider) (validatedRequest, error) {
	if !client.AllowsDeviceFlow() {
		return validatedRequest{}, newOAuthError("unauthorized_client", "The client may not use the device flow: allow it with sojourn clients set --device")
	}
	if err := refuseRequestObject(req); err != nil {
		return validatedRequest{}, err
	}
	if err := validatePKCEChallenge(req, provider.PKCE == realm.PKCEAllClients); err != nil {
		return validatedRequest{}, err
	}
	vr, err := resolveRequirements(req, client, provider)
	if err == nil && vr.promptNone {
		err = invalidRequest("The device flow always asks the user: omit prompt=none")
	}
	return vr, err
}

// selectParams returns the parameters of q that have one of the names.
func selectParams(q api.Query, names ...string) url.Values {
	if values := q.All(func(name string) bool { return !slices.Contains(names, name) }); values != nil {
		return values
	}
	return url.Values{}
}

// callerNetwork returns the key under which the device flow limits a client IP address. For IPv6 it
// is the /48 prefix, because one customer often has all 65,536 of its /64 networks.
func callerNetwork(clientIP string) string {
	key := identity.RateLimitKey(clientIP)
	if prefix, err := netip.ParsePrefix(key); err == nil {
		key = netip.PrefixFrom(prefix.Addr(), 48).Masked().String()
	}
	return "network " + key // never empty, even if the address is unknown
}
