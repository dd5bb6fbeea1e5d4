//go:build ignore

// Hello is the example application of getting-started.md. It logs the visitor in with
// OpenID Connect and prints a greeting. It has no session, so every visit starts a login.
package main

import (
	"context"
	"crypto/rand"
	"flag"
	"fmt"
	"log"
	"net/http"
	"os"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
)

const stateCookie = "hello-state"

type application struct {
	client   oauth2.Config
	verifier *oidc.IDTokenVerifier
}

func main() {
	issuer := flag.String("issuer", "http://127.0.0.1:8080/am/oauth2", "issuer URL of the OpenID provider")
	listen := flag.String("listen", "127.0.0.1:3000", "address to listen on")
	flag.Parse()
	secret := os.Getenv("CLIENT_SECRET")
	if secret == "" {
		log.Fatal(`CLIENT_SECRET is not set: export the secret that "sojourn clients add" printed`)
	}
	provider, err := oidc.NewProvider(context.Background(), *issuer)
	if err != nil {
		log.Fatalf("cannot read the discovery document of %s: %v", *issuer, err)
	}
	app := application{
		client: oauth2.Config{
			ClientID:     "hello",
			ClientSecret: secret,
			Endpoint:     provider.Endpoint(),
			RedirectURL:  "http://" + *listen + "/callback",
			Scopes:       []string{oidc.ScopeOpenID, "profile", "email"},
		},
		verifier: provider.Verifier(&oidc.Config{ClientID: "hello"}),
	}
	http.HandleFunc("GET /{$}", app.startLogin)
	http.HandleFunc("GET /callback", app.finishLogin)
	server := http.Server{Addr: *listen, ReadHeaderTimeout: 5 * time.Second}
	log.Fatal(server.ListenAndServe())
}

// startLogin redirects to the provider. The state cookie ties the response to this browser.
func (a application) startLogin(w http.ResponseWriter, r *http.Request) {
	state := rand.Text()
	http.SetCookie(w, &http.Cookie{Name: stateCookie, Value: state, HttpOnly: true, SameSite: http.SameSiteLaxMode})
	http.Redirect(w, r, a.client.AuthCodeURL(state), http.StatusFound)
}

// finishLogin exchanges the authorization code for an ID token and greets the token's user.
func (a application) finishLogin(w http.ResponseWriter, r *http.Request) {
	state, err := r.Cookie(stateCookie)
	if err != nil || state.Value != r.FormValue("state") {
		http.Error(w, "This browser did not start the login. Start again at http://"+r.Host+"/", http.StatusBadRequest)
		return
	}
	tokens, err := a.client.Exchange(r.Context(), r.FormValue("code"))
	if err != nil {
		http.Error(w, "Cannot exchange the authorization code: "+err.Error(), http.StatusBadGateway)
		return
	}
	rawIDToken, _ := tokens.Extra("id_token").(string) // Verify rejects an empty token
	idToken, err := a.verifier.Verify(r.Context(), rawIDToken)
	if err != nil {
		http.Error(w, "The ID token is invalid: "+err.Error(), http.StatusBadGateway)
		return
	}
	var user struct {
		Name  string `json:"preferred_username"`
		Email string `json:"email"`
	}
	if err := idToken.Claims(&user); err != nil {
		http.Error(w, "Cannot read the claims: "+err.Error(), http.StatusBadGateway)
		return
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	fmt.Fprintf(w, "Hello %s (%s)\n", user.Name, user.Email)
}
