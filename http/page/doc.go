// Package page serves the login, logout and self-service account pages. The pages are an ordinary
// client of the REST API and know nothing about journeys except what the API returns. They use
// plain HTML forms wherever possible, and one script adds the rest.
//
//	Serve                   entry point; package api has already resolved the realm
//	  serveLogin            GET starts a login, POST continues it
//	    postAPI             calls the API for the browser and passes cookies both ways
//	    renderStep          turns a step into a form (form.New); form.ParseAnswers reads it back
//	      linksForForm      chooses the links around the form, such as passkey and registration
//	    renderFailure       turns a failure into a message and a next action
//	  resumeAfterRedirect   return from an identity provider; a cookie has the authId and the query
//	  serveAccount          the account page; requireSessionAndForm reads the forms that change it
//	    callUserAPI         calls the API for the user, who may have to log in again first
//
// Package oauth2 calls [Pages.ShowConsent], [Pages.ShowFormPost], [Pages.ShowAuthorizeError] and
// [Pages.ShowUnavailable] to render pages at its own URLs. The login page redirects back to those
// URLs.
//
// The admin console is in package http/console.
//
// # Design rules
//
// A form contains the authId, the types of its callbacks and the input fields, and none of it is
// trusted. The realm, journey and goto URL come from the page's URL and from the signed authId.
//
// After a form submission, the browser is sent to another site by a page with a meta refresh, not
// by a redirect. Browsers apply the form-action directive of the Content-Security-Policy to every
// redirect that follows a form submission, and block violations silently.
//
// Live validation while the user types is only advisory: the form can be submitted whatever its
// result.
//
// If the response to a form may redirect to any site, the page's policy has no form-action
// directive.
//
// An action that starts automatically, such as a passkey prompt, starts only once. If it leads back
// to the same page, or the user returns to the page, a button is shown instead.
//
// A cross-site link is followed with the user's cookies, so it may display a page but must not
// change anything. Any change that it requests waits for a button press.
//
// The stylesheet is inlined and allowed by its hash in the Content-Security-Policy, so that the
// browser can paint the first response.
//
// Form data that must be resubmitted after an outage may contain a password. It is embedded in the
// page encrypted, with a key that all members share, and expires after five minutes.
//
// CSRF protection relies on the Sec-Fetch-Site and Origin headers. The authId does not prevent
// login CSRF, because an attacker can obtain a valid one.
package page
