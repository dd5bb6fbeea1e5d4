package oauth2

import (
	"maps"
	"slices"

	"sojourn/http/api"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// openID is the scope that makes a request one for a login.
const openID = "openid"

// metadata says what a provider serves, and nothing that it does not.
type metadata struct {
	Issuer        string `json:"issuer"`
	Authorization string `json:"authorization_endpoint"`
	Token         string `json:"token_endpoint"`
	Userinfo      string `json:"userinfo_endpoint"`
	Introspection string `json:"introspection_endpoint"`
	Revocation    string `json:"revocation_endpoint"`
	EndSession    string `json:"end_session_endpoint"`
	Keys          string `json:"jwks_uri"`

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

	NamesIssuer        bool   `json:"authorization_response_iss_parameter_supported"`
	ClaimsParameter    bool   `json:"claims_parameter_supported"`
	RequestParameter   bool   `json:"request_parameter_supported"`
	RequestByReference bool   `json:"request_uri_parameter_supported"` // true when it is left out
	Version            string `json:"version"`
}

func describe(issuer string, p *realm.Provider) metadata {
	scopes := slices.Sorted(maps.Keys(p.Scopes))
	if !slices.Contains(scopes, openID) {
		scopes = append([]string{openID}, scopes...)
	}
	claims := slices.Clone(p.Claims)
	if !slices.Contains(claims, "amr") {
		claims = append(claims, "amr")
	}
	signing := make([]string, 0, len(algorithms()))
	for _, a := range algorithms() {
		signing = append(signing, string(a))
	}
	known := []string{"client_secret_basic", "client_secret_post", "private_key_jwt"}
	anybody := append(slices.Clone(known), "none")
	return metadata{
		Issuer:        issuer,
		Authorization: issuer + "/" + atAuthorize,
		Token:         issuer + "/" + atToken,
		Userinfo:      issuer + "/" + atUserinfo,
		Introspection: issuer + "/" + atIntrospect,
		Revocation:    issuer + "/" + atRevoke,
		EndSession:    issuer + "/" + atEndSession,
		Keys:          issuer + "/" + atKeys,

		Scopes: scopes, Claims: claims, ACR: slices.Sorted(maps.Keys(p.ACRJourneys)),
		ResponseTypes: []string{responseCode}, ResponseModes: []string{modeQuery, modeForm},
		GrantTypes:   []string{grantCode, grantRefresh, grantClient},
		SubjectTypes: []string{"public"}, Challenges: []string{methodS256}, Signing: signing,
		ClientAuth: anybody, ClientSigning: signing, RevocationAuth: anybody, IntrospectionAuth: known,
		NamesIssuer: true, Version: "3.0",
	}
}

func (s *Server) discovery(r *api.Request) error {
	return answer(r, describe(s.issuer(r), r.Settings.Provider))
}

func (s *Server) keys(r *api.Request) error {
	set, err := s.config.Signer.Public(r.Context())
	if err != nil {
		return err
	}
	r.Writer.Header()["Cache-Control"] = []string{"max-age=900"} // well within the hour for which a new key is only announced
	return answer(r, set)
}

// answer writes a value as JSON.
func answer(r *api.Request, v any) error {
	body, err := amjson.Marshal(v)
	if err != nil {
		return err
	}
	return r.WriteOK(body)
}
