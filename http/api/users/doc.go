// Package users implements the REST endpoints for user administration (create, update, import,
// export and delete) and for self-service.
//
// users.go lists the operations. query.go reads users and write.go changes them through service/users. profile.go handles
// the caller's own profile, and selfservice.go requires a recent login for sensitive changes. The
// other files each implement one group of operations.
package users
