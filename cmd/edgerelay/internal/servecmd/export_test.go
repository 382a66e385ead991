package servecmd

var (
	ParseConfig  = parseConfig
	ReadSettings = readSettings
)

func (c *ConfigFile) Parse(args []string) (*Serve, error) { return c.parse(args) }
func (c *ConfigFile) Texts() map[string]string            { return c.texts }
func (c *ConfigFile) Unknown() []mistake                  { return c.unknown }
func (c *ConfigFile) Warnings() []mistake                 { return c.warnings }
