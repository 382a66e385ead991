package destination

import "testing"

func TestOnlyRegionsOfAWSHaveAnEndpointForRoles(t *testing.T) {
	for region, want := range map[string]string{
		"eu-west-1":      "https://sts.eu-west-1.amazonaws.com/",
		"us-gov-east-1":  "https://sts.us-gov-east-1.amazonaws.com/",
		"cn-north-1":     "https://sts.cn-north-1.amazonaws.com.cn/",
		"eusc-de-east-1": "https://sts.eusc-de-east-1.amazonaws.eu/",

		"s3":                   "",
		"s3-external-1":        "",
		"s3-us-west-2":         "",
		"eu-west-1.a.example/": "",
		"eu-west-1\n":          "",
	} {
		if got, err := (AWSRoles{}).Endpoint(region); got != want || (err != nil) != (want == "") {
			t.Errorf("%q: got %q, %v", region, got, err)
		}
	}
}
