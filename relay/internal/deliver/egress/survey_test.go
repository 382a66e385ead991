package egress

import "testing"

func TestOneTenantAmongSeveralCannotBlameANode(t *testing.T) {
	for _, c := range []struct {
		name    string
		tenants int
		balance map[uint32]int
		want    bool
	}{
		{"the only tenant", 1, map[uint32]int{1: 1}, true},
		{"half of the only tenant's receivers", 1, map[uint32]int{1: 0}, false},
		{"one tenant with many receivers", 2, map[uint32]int{1: 3, 2: -1}, false},
		{"the other tenant's receivers are down", 2, map[uint32]int{1: 3}, false},
		{"two of four tenants", 4, map[uint32]int{1: 3, 2: 3, 3: -1, 4: -1}, false},
		{"two of three tenants", 3, map[uint32]int{1: 1, 2: 1, 3: -3}, true},
	} {
		s := survey{tenants: c.tenants, balance: c.balance}
		if got := s.blamesNode(); got != c.want {
			t.Errorf("%s: the node is blamed: %v", c.name, got)
		}
	}
}
