// Package userfile reads users from the files of Sojourn and of other systems (JSON, CSV, LDIF,
// Authelia's YAML and htpasswd), and writes them as JSON or CSV.
//
// A Reader splits a file into entries of named fields (json.go, csv.go, ldif.go, authelia.go,
// htpasswd.go). One decoder then interprets the fields of every format by their names (fieldname.go,
// foreign.go), and records each decision in an Interpretation, so that nothing is stored or
// dropped without a report to the operator.
package userfile
