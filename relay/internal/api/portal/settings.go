package portal

import (
	"net/url"
	"regexp"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// JSON is the JSON of the portal's appearance.
type JSON struct {
	Name  *string `json:"name"`
	Logo  *string `json:"logo"`
	Color *string `json:"color"`
}

// SettingsJSON is the field portal of a tenant's settings.
type SettingsJSON struct {
	JSON
	Origins []string `json:"origins"`
}

// NewJSON returns the appearance of a tenant's portal.
func NewJSON(s *relay.Settings) *JSON {
	return &JSON{web.OrNull(s.Portal.Name), web.OrNull(s.Portal.Logo), web.OrNull(s.Portal.Color)}
}

var colorPattern = regexp.MustCompile(`^#[0-9a-fA-F]{6}$`)

// ReadSetting reads one field of SettingsJSON.
func ReadSetting(s *relay.Portal, key string, raw []byte) error {
	name := "portal." + key
	switch key {
	case "name":
		return decode.OptionalString(raw, name, &s.Name, 100)
	case "logo":
		if err := decode.OptionalString(raw, name, &s.Logo, 1000); err != nil || s.Logo == "" {
			return err
		}
		if u, err := url.Parse(s.Logo); err != nil || u.Scheme != "https" || !originPattern.MatchString("https://"+u.Host) {
			return relay.Invalid(name, "must be the https URL of an image")
		}
		return nil
	case "color":
		if err := decode.OptionalString(raw, name, &s.Color, 7); err != nil || s.Color == "" {
			return err
		}
		if !colorPattern.MatchString(s.Color) {
			return relay.Invalid(name, "must have the form #rrggbb, such as #0055cc")
		}
		return nil
	case "origins":
		var list []string
		if err := decode.Strings(raw, name, &list, 20); err != nil {
			return err
		}
		for _, origin := range list {
			if !originPattern.MatchString(strings.Replace(origin, "://*.", "://", 1)) {
				return relay.Invalid(name,
					"must have origins such as https://app.example.com or https://*.example.com, without a path")
			}
		}
		s.Origins = list
		return nil
	}
	return decode.UnknownField(name, "portal.name", "portal.logo", "portal.color", "portal.origins")
}

// originPattern matches the origin of a website. An origin becomes a part of a Content-Security-Policy.
var originPattern = regexp.MustCompile(`^https?://[a-zA-Z0-9.-]+(:[0-9]{1,5})?$`)
