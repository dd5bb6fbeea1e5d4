package oauth2

import (
	"maps"
	"slices"

	"sojourn/http/api"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// scopeOpenID is the scope that makes an OAuth request an OpenID Connect request.
const scopeOpenID = "openid"

// providerMetadata is the OpenID Connect discovery document. It lists only the features that are
// implemented.
type providerMetadata struct {
	Issuer        string `json:"issuer"`
	Authorization string `json:"authorization_endpoint"`
	Token         string `json:"token_endpoint"`
	Userinfo      string `json:"userinfo_endpoint"`
	Introspection string `json:"introspection_endpoint"`
	Revocation    string `json:"revocation_endpoint"`
	EndSession    string `json:"end_session_endpoint"`
	Keys          string `json:"jwks_uri"`
	Device        string `json:"device_authorization_endpoint"`

	Registration      string `json:"registration_endpoint,omitempty"`
	MetadataDocuments bool   `json:"client_id_metadata_document_supported,omitempty"`

	Scopes        []string `json:"scopes_supported"`
	Claims        []string `json:"claims_supported"`
	ACR           []string `json:"acr_values_supported,omitempty"`
	ResponseTypes []string `json:"response_types_supported"`
	ResponseModes []string `json:"response_modes_supported"`
	GrantTypes    []string `json:"grant_types_supported"`
	SubjectTypes  []string `json:"subject_types_supported"`
	Challenges    []string `json:"code_challenge_methods_supported"`
	Signing       []string `json:"id_token_signing_alg_values_supported"`

	ClientAuth        []string `json:"token_endpoint_auth_methods_supported"`
	ClientSigning     []string `json:"token_endpoint_auth_signing_alg_values_supported"`
	RevocationAuth    []string `json:"revocation_endpoint_auth_methods_supported"`
	IntrospectionAuth []string `json:"introspection_endpoint_auth_methods_supported"`

	BackchannelLogout        bool `json:"backchannel_logout_supported"`
	BackchannelLogoutSession bool `json:"backchannel_logout_session_supported"`

	NamesIssuer        bool   `json:"authorization_response_iss_parameter_supported"`
	ClaimsParameter    bool   `json:"claims_parameter_supported"`
	RequestParameter   bool   `json:"request_parameter_supported"`
	RequestByReference bool   `json:"request_uri_parameter_supported"` // never omitted, because the specification's default is true
	Version            string `json:"version"`
}

// buildMetadata returns the discovery document for the given issuer and provider settings.
func buildMetadata(issuer string, provider *realm.Provider) providerMetadata {
	scopes := slices.Sorted(maps.Keys(provider.Scopes))
	if !slices.Contains(scopes, scopeOpenID) {
		scopes = append([]string{scopeOpenID}, scopes...)
	}
	claims := slices.Clone(provider.Claims)
	if !slices.Contains(claims, "amr") {
		claims = append(claims, "amr")
	}
	signing := make([]string, 0, len(signingAlgorithms()))
	for _, a := range signingAlgorithms() {
		signing = append(signing, string(a))
	}
	confidentialMethods := []string{"client_secret_basic", "client_secret_post", "private_key_jwt"}
	allMethods := append(slices.Clone(confidentialMethods), "none")
	return providerMetadata{
		Issuer:        issuer,
		Authorization: issuer + "/" + pathAuthorize,
		Token:         issuer + "/" + pathToken,
		Userinfo:      issuer + "/" + pathUserinfo,
		Introspection: issuer + "/" + pathIntrospect,
		Revocation:    issuer + "/" + pathRevoke,
		EndSession:    issuer + "/" + pathEndSession,
		Keys:          issuer + "/" + pathJWKS,
		Device:        issuer + "/" + pathDeviceCode,

		Scopes: scopes, Claims: claims, ACR: slices.Sorted(maps.Keys(provider.ACRJourneys)),
		ResponseTypes: []string{responseTypeCode}, ResponseModes: []string{responseModeQuery, responseModeFormPost},
		GrantTypes:   []string{grantTypeCode, grantTypeRefresh, grantTypeClientCredentials, realm.GrantTypeDeviceCode},
		SubjectTypes: []string{"public"}, Challenges: []string{pkceMethodS256}, Signing: signing,
		ClientAuth: allMethods, ClientSigning: signing, RevocationAuth: allMethods, IntrospectionAuth: confidentialMethods,
		BackchannelLogout: true, BackchannelLogoutSession: true,
		NamesIssuer: true, Version: "3.0",
	}
}

func (s *Server) discovery(r *api.Request) error {
	metadata := buildMetadata(s.issuer(r), r.Settings.Provider)
	metadata.addDynamicClients(r.Settings.Provider)
	allowsPassword, err := s.config.Clients.AllowsPasswordGrant(r.Context(), r.Realm)
	if err != nil {
		return err
	}
	if allowsPassword {
		metadata.GrantTypes = append(metadata.GrantTypes, realm.GrantTypePassword)
	}
	return writeJSON(r, metadata)
}

// addDynamicClients advertises the ways in which an application can become a client by itself.
// Registration with an access token is advertised if the provider lists its scope.
func (m *providerMetadata) addDynamicClients(provider *realm.Provider) {
	policy := &provider.DynamicClients
	if policy.OpenRegistration || slices.Contains(m.Scopes, policy.RegistrationScope) {
		m.Registration = m.Issuer + "/" + pathRegister
	}
	m.MetadataDocuments = policy.MetadataDocuments
}

// jwks serves the JSON Web Key Set with the public keys that verify ID tokens.
func (s *Server) jwks(r *api.Request) error {
	set, err := s.config.Signer.Public(r.Context(), r.Realm)
	if err != nil {
		return err
	}
	r.Writer.Header()["Cache-Control"] = []string{"max-age=900"} // a new key is published an hour before its first use, so caches see it in time
	return writeJSON(r, set)
}

// writeJSON writes v as a JSON response with status 200.
func writeJSON(r *api.Request, v any) error {
	body, err := amjson.Marshal(v)
	if err != nil {
		return err
	}
	return r.WriteOK(body)
}
