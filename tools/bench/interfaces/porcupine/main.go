// Checks a history of puts and gets with Porcupine, and fails unless it is linearizable.
package main

import (
	"bufio"
	"encoding/json"
	"log"
	"maps"
	"os"
	"slices"

	"github.com/anishathalye/porcupine"
)

// line is an operation in the format of check-history. A missing key has the empty value.
type line struct {
	Client         int
	Op, Key, Value string
	Call, Return   int64
}

var model = porcupine.Model{
	Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
		byKey := map[string][]porcupine.Operation{}
		for _, operation := range history {
			key := operation.Input.(*line).Key
			byKey[key] = append(byKey[key], operation)
		}
		return slices.Collect(maps.Values(byKey))
	},
	Init: func() any { return "" },
	Step: func(state, input, _ any) (bool, any) {
		operation := input.(*line)
		if operation.Op == "put" {
			return true, operation.Value
		}
		return operation.Value == state, state
	},
}

func main() {
	file, err := os.Open(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	var history []porcupine.Operation
	scanner := bufio.NewScanner(file)
	for scanner.Scan() {
		each := &line{}
		if err := json.Unmarshal(scanner.Bytes(), each); err != nil {
			log.Fatal(err)
		}
		history = append(history, porcupine.Operation{ClientId: each.Client, Input: each, Call: each.Call, Return: each.Return})
	}
	if err := scanner.Err(); err != nil {
		log.Fatal(err)
	}
	if !porcupine.CheckOperations(model, history) {
		log.Fatal("expected a linearizable history, but Porcupine found a violation")
	}
}
