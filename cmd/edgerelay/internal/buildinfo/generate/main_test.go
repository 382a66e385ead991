package main

import "testing"

func TestClientsAndChartHaveTheProgramsVersion(t *testing.T) {
	files, err := updates("../../../../..")
	if err != nil {
		t.Fatal(err)
	}

	for path := range files {
		t.Errorf("%s doesn't have the program's version: run make reference", path)
	}
}
