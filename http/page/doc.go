// Package page serves people: pages to log in and out at, and to look after their own account.
// The pages are a client of the API like any other and know nothing of journeys but what its
// answers say. Plain forms do everything that a form can; one script adds the rest.
//
//	Serve         api.Beside has found the realm
//	  login       GET begins a journey, POST goes on with it
//	    post      the page asks the API in the visitor's name: cookies go both ways
//	    question  a step becomes a form (form.New), whose answers come back (form.Read)
//	    refused   a failure becomes words, and a way on
//	  comesBack   from an identity provider: a cookie has the authId, and the page that was left
//	  account     what is known of the visitor; visit reads the form of a page that changes it
//	    own       the page asks the API about the visitor, who may have to log in again first
//
// [Pages.Consent], [Pages.Post], [Pages.Fault] and [Pages.Busy] are shown by who serves
// applications (package oauth2), at that one's address. The login page leads back to it.
//
// Package operate has the page for those who run the cluster and help its users.
//
// # Rules and their reasons
//
// A form has the authId, the kinds of its callbacks and the fields, and nothing that is
// trusted: realm, tree and goto come from the address and, signed, from the authId.
//
// What follows a form and leads elsewhere is a page with a refresh, not a redirect.
// Browsers hold a redirect that answers a form, and all that follow it, to form-action,
// and stop there without a word.
//
// Judging a value while somebody types is no answer: the form is sent whatever becomes of it.
//
// Where the answer to a form may lead on to any site, the page has no form-action at all.
//
// What begins by itself, as a passkey does, begins once. Where that leads back to the same
// page, or somebody comes back to it, a button waits.
//
// A link of another site is followed with the visitor's cookies, so it may show a page and
// change nothing: what it asks for beyond that waits for a button too.
//
// The stylesheet is in the page, and named by its hash in the policy, so that the first
// answer can be painted.
//
// Answers that have to be sent again may have a password among them. They stand in the
// page sealed, under a key that all members have, for five minutes.
//
// A form is refused by what browsers say of where it comes from. The authId is no guard:
// whoever wants to log somebody in as himself can get one.
package page
