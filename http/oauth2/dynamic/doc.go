// Package dynamic provides the OAuth clients that no administrator has added: those that register
// themselves (RFC 7591), and those whose client ID is the URL of a metadata document.
//
// A dynamic client chooses only its name, its redirect URIs, its default scopes, and whether it has
// a secret and refresh tokens. Everything else comes from the realm's policy each time the client is
// looked up (newClient), so a change of the policy applies to existing clients.
//
// Registrations are documents of their own kind. They are therefore not exported or managed from
// files, and release 0.3.0 does not see them. Expired registrations count as absent, and the next
// registration in the realm deletes them.
//
// Only the authorization endpoint downloads a metadata document. Such a client is always public, so
// its tokens can be issued and validated without the document, even while its host is down.
package dynamic
