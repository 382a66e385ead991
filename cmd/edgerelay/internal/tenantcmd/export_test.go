package tenantcmd

var Changes = changes
