// Package userfile imports users from JSON, LDIF and CSV files written by Sojourn or other systems,
// and exports users as JSON.
package userfile
