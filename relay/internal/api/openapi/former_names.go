package openapi

// addFormerPaths adds a deprecated copy of each path that has x-former-path. Its operations get their x-former-id.
func addFormerPaths(paths *Object) {
	for path, item := range paths.Children() {
		if !item.Has("x-former-path") {
			continue
		}

		former := new(Object)
		paths.Set(item.Text("x-former-path"), former)
		item.Delete("x-former-path")
		former.Merge(item)

		for method, operation := range former.Children() {
			operation.Set("operationId", operation.Get("x-former-id"))
			operation.Set("description", "The former name of `"+path+"`.")
			operation.Set("deprecated", true)
			operation.Delete("x-former-id")
			item.At(method).Delete("x-former-id")
		}
	}
}
