package cli

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/internal/realm"
)

// maxLogoFileBytes is the largest logo file whose data URL stays within the limit of realm.CheckLogo.
const maxLogoFileBytes = 12000

// accessFlags holds the flags of "clients add" and "clients set" that specify who may use a client,
// and how the pages present it.
type accessFlags struct {
	set             *pflag.FlagSet
	groups          *[]string
	allUsers        *bool
	name, logo, url *string
}

func addAccessFlags(fs *pflag.FlagSet) accessFlags {
	return accessFlags{
		set:      fs,
		groups:   fs.StringArray("group", nil, "allow only members of the group with this `name` to use the client; repeatable"),
		allUsers: fs.Bool("all-users", false, "allow every user of the realm to use the client, as is the default for a new client"),
		name:     fs.String("name", "", "display `name` that users see (default: the client ID)"),
		logo:     fs.String("logo", "", "PNG, JPEG, GIF, WebP or SVG `file` with the logo that users see"),
		url:      fs.String("url", "", "`URL` that the signed-in page links to (default: the host of the first redirect URI)"),
	}
}

// isAnySet reports whether the flags change a client.
func (f accessFlags) isAnySet() bool {
	return *f.allUsers || slices.ContainsFunc([]string{"group", "name", "logo", "url"}, f.set.Changed)
}

// addTo adds the attributes that the flags set to body. An empty name, logo or URL removes the stored
// value. An empty group is an error, so that an unset shell variable cannot remove the access rule.
func (f accessFlags) addTo(body clientAttributes) error {
	switch {
	case *f.allUsers && f.set.Changed("group"):
		return command.UsageErrorf("pass either --group or --all-users")
	case f.set.Changed("group") && (len(*f.groups) == 0 || slices.Contains(*f.groups, "")):
		return command.UsageErrorf("--group: the value is empty: pass a group's name, or --all-users to allow every user")
	case strings.Contains(*f.name, "|"):
		return command.UsageErrorf(`--name: the name contains "|", which separates a locale from the text: use another character`)
	case *f.url != "" && realm.WebOrigin(*f.url) == "":
		return command.UsageErrorf("--url: %.200q is not a web URL: start it with https:// or http://", *f.url)
	}
	if body[clientGroupSojourn] == nil {
		body[clientGroupSojourn] = map[string]any{}
	}
	if *f.allUsers || f.set.Changed("group") {
		body[clientGroupSojourn]["allowedGroups"] = append([]string{}, *f.groups...)
	}
	if f.set.Changed("name") { // the advanced attribute would override clientName
		body[clientGroupCore]["clientName"], body[clientGroupAdvanced]["name"] = listOfNonEmpty(*f.name), []string{}
	}
	if f.set.Changed("url") {
		body[clientGroupAdvanced]["clientUri"] = listOfNonEmpty(*f.url)
	}
	if f.set.Changed("logo") {
		logo, err := readLogo(*f.logo)
		if err != nil {
			return fmt.Errorf("--logo: %w", err)
		}
		body[clientGroupSojourn]["logo"] = logo
	}
	if len(body[clientGroupSojourn]) == 0 {
		delete(body, clientGroupSojourn)
	}
	return nil
}

func listOfNonEmpty(value string) []string {
	if value == "" {
		return []string{}
	}
	return []string{value}
}

// readLogo returns an image file as a data URL, or "" if path is empty.
func readLogo(path string) (string, error) {
	if path == "" {
		return "", nil
	}
	file, err := os.Open(path) //nolint:gosec // the operator names the file
	if err != nil {
		return "", err
	}
	image, err := io.ReadAll(io.LimitReader(file, maxLogoFileBytes+1))
	if err := errors.Join(err, file.Close()); err != nil {
		return "", err
	}
	mediaType := http.DetectContentType(image)
	switch {
	case len(image) > maxLogoFileBytes:
		return "", fmt.Errorf("%s is larger than %d bytes: use a smaller image", path, maxLogoFileBytes)
	case strings.HasPrefix(mediaType, "image/"):
	case strings.HasSuffix(strings.ToLower(path), ".svg") && bytes.Contains(image, []byte("<svg")):
		mediaType = "image/svg+xml"
	default:
		return "", fmt.Errorf("%s is not an image: use a PNG, JPEG, GIF, WebP or SVG file", path)
	}
	return "data:" + mediaType + ";base64," + base64.StdEncoding.EncodeToString(image), nil
}

// checkGroups returns an error if --group is set and the server runs a release that would ignore the
// rule. It warns about groups that do not exist, which are likely to be mistyped.
func (f accessFlags) checkGroups(ctx context.Context, env Env, c *client.Client, realmPath string) error {
	if len(*f.groups) == 0 {
		return nil
	}
	_, err := fetchMFAPolicy(ctx, c, realmPath) // version probe: releases with MFA policies also have access rules
	if errors.Is(err, errOldMember) {
		return errors.New("--group cannot be used, because the server runs release 0.3.0, which would allow every user: upgrade all members first")
	}
	if err != nil {
		return err
	}
	for _, group := range *f.groups {
		if _, err := c.Group(ctx, realmPath, group); client.IsStatus(err, http.StatusNotFound) {
			fmt.Fprintf(env.Stderr, "warning: realm %s has no group %q yet: check the name with \"sojourn groups list\"\n", realmPath, group)
		}
	}
	return nil
}

// quoteGroups formats a client's allowed groups, whose names may contain spaces and commas.
func quoteGroups(groups []string) string {
	names := slices.Clone(groups)
	for i, name := range names {
		if strings.ContainsAny(name, ` ,"`) {
			names[i] = fmt.Sprintf("%q", name)
		}
	}
	return strings.Join(names, " ")
}
