package server

import (
	"fmt"
	"math/rand"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"testing/quick"
)

// cgroupFiles returns a file system with the groups of a process, and pairs of a file's name and text.
func cgroupFiles(groups string, pairs ...string) fstest.MapFS {
	root := fstest.MapFS{"proc/self/cgroup": {Data: []byte(groups)}}
	for pair := range slices.Chunk(pairs, 2) {
		root["sys/fs/cgroup/"+pair[0]] = &fstest.MapFile{Data: []byte(pair[1] + "\n")}
	}
	return root
}

func TestCPULimitFollowsTheContainer(t *testing.T) {
	version1 := func(groups, dir, quota string) fstest.MapFS {
		return cgroupFiles(groups, dir+"/cpu.cfs_quota_us", quota, dir+"/cpu.cfs_period_us", "1000")
	}

	for name, c := range map[string]struct {
		root fstest.MapFS
		want float64
	}{
		"no control groups":   {nil, 64},
		"no quota":            {cgroupFiles("0::/\n", "cpu.max", "max 1000"), 64},
		"half a core":         {cgroupFiles("0::/\n", "cpu.max", "500 1000"), 0.5},
		"version 1":           {version1("3:memory:/\n2:cpu,cpuacct:/a:b\n", "cpu/a:b", "1500"), 1.5},
		"version 1, no quota": {version1("2:cpu:/\n", "cpu", "-1"), 64},
		"mounted as the root": {version1("2:cpu:/docker/a\n", "cpu", "4000"), 4},
		"another controller":  {version1("3:cpuset:/a\n2:cpu:/\n", "cpu/a", "4000"), 64},
	} {
		if got := cpuLimit(c.root, 64); got != c.want {
			t.Errorf("%s: %v cores, want %v", name, got, c.want)
		}
	}
}

func TestCPULimitIsTheLowestOfMachineAndGroups(t *testing.T) {
	isLowest := func(quotas [3]uint8) bool {
		var files []string
		want := 16.0
		for depth, quota := range quotas {
			files = append(files, strings.Repeat("a/", depth)+"cpu.max", fmt.Sprint(int(quota)+1, 8))
			want = min(want, (float64(quota)+1)/8)
		}
		return cpuLimit(cgroupFiles("0::/a/a\n", files...), 16) == want
	}

	if err := quick.Check(isLowest, &quick.Config{Rand: rand.New(rand.NewSource(1))}); err != nil {
		t.Error(err)
	}
}

func FuzzCPULimit(f *testing.F) {
	f.Add("0::/a\n", "500 1000")
	f.Add("0::/../a\n\n:", "0 0")
	f.Fuzz(func(t *testing.T, groups, quota string) {
		got := cpuLimit(cgroupFiles(groups, "a/cpu.max", quota), 4)
		if possible := got > 0 && got <= 4; !possible {
			t.Errorf("%v of 4 cores", got)
		}
	})
}
