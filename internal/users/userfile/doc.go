// Package userfile reads users from the files that this and other systems write: JSON,
// LDIF and tables (CSV).
package userfile
