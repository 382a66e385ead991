package destination

import (
	"strings"
	"testing"
)

// A masked URL is readable up to its secret. Sending it back keeps the stored URL.
func TestMaskedURLCanBeSentBack(t *testing.T) {
	for stored, want := range map[string]string{
		"https://shop.example":                                                            "https://shop.example",
		"https://shop.example/webhooks/orders":                                            "https://shop.example/webhooks/orders",
		"https://shop.example/v2/order-created-v2-webhook/":                               "https://shop.example/v2/order-created-v2-webhook/",
		"https://shop.example/2024-06-orders/benachrichtigungen/m%C3%BCnchen-%C3%BCber":   "https://shop.example/2024-06-orders/benachrichtigungen/m%C3%BCnchen-%C3%BCber",
		"https://shop.example/hook?token=1&x=2":                                           "https://shop.example/hook?***",
		"https://shop.example?token=1":                                                    "https://shop.example?***",
		"https://hooks.slack.com/services/T00000000/B00000000/" + strings.Repeat("X", 24): "https://hooks.slack.com/services/T00000000/B00000000/***",
		"https://discord.com/api/webhooks/123456789012345678/aB3-dE_6gH9iJkLmNoPqRsT":     "https://discord.com/api/webhooks/123456789012345678/***",
		"https://x.webhook.office.com/webhookb2/8a6b0804-bd4c-4f8e-9d10-1f2e3d4c5b6a@8a6b0804-bd4c-4f8e-9d10-1f2e3d4c5b6a/IncomingWebhook/0123456789abcdef0123456789abcdef/x": "https://x.webhook.office.com/webhookb2/***",
		"https://api.telegram.org/bot123456:ABC-DEF1234ghIkl-zyx57W2v1u123ew11/sendMessage?chat_id=1":                                                                         "https://api.telegram.org/***?***",
	} {
		got := MaskURL(stored)
		if got != want {
			t.Errorf("%s is shown as %s, want %s", stored, got, want)
		}
		for _, sent := range []string{got, strings.ReplaceAll(got, Mask, "%2A%2A%2A")} {
			if back, err := UnmaskURL(sent, stored); err != nil || back != stored {
				t.Errorf("%s sent back is %s, want %s: %v", sent, back, stored, err)
			}
		}
	}
}
