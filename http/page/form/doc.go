// Package form converts a login step to the model of a plain HTML form, and converts the submitted
// form back to callback answers. The package is pure, and rendering is left to the templates.
//
// A form contains only the authId, the types of its callbacks and the input fields. None of it
// needs to be trusted, because the journey validates the answers as it does for any API client.
package form
