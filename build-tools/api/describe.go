// Prints the exported names and signatures of the Go module in a folder, for the script `check`.
package main

import (
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"log"
	"os"
	"os/exec"
	"strings"
)

func main() {
	list := exec.Command("go", "list", "-C", os.Args[1], "-export", "-deps", "-f", "{{.ImportPath}} {{.Standard}} {{.Export}}", "./...")
	list.Stderr = os.Stderr
	output, err := list.Output()
	if err != nil {
		log.Fatal(err)
	}
	files := map[string]string{}
	packages := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		return os.Open(files[path])
	})
	for line := range strings.Lines(string(output)) {
		fields := strings.SplitN(strings.TrimSuffix(line, "\n"), " ", 3)
		files[fields[0]] = fields[2]
		if fields[1] == "true" || strings.Contains(fields[0], "/internal/") {
			continue
		}
		imported, err := packages.Import(fields[0])
		if err != nil {
			log.Fatal(err)
		}
		for _, name := range imported.Scope().Names() {
			if token.IsExported(name) {
				describe(imported.Name()+"."+name, imported.Scope().Lookup(name))
			}
		}
	}
}

func describe(name string, object types.Object) {
	if _, isType := object.(*types.TypeName); !isType {
		fmt.Println(name, "is", text(object.Type()))
		return
	}
	fmt.Println(name)
	if types.Comparable(object.Type()) {
		fmt.Println(name, "is comparable")
	}
	for prefix, receiver := range map[string]types.Type{"": object.Type(), "*": types.NewPointer(object.Type())} {
		for method := range types.NewMethodSet(receiver).Methods() {
			if method.Obj().Exported() {
				fmt.Println(prefix+name+"."+method.Obj().Name(), "is", text(method.Type()))
			}
		}
	}
	switch kind := object.Type().Underlying().(type) {
	case *types.Struct:
		for field := range kind.Fields() {
			if field.Exported() {
				fmt.Println(name+"."+field.Name(), "is", text(field.Type()))
			}
		}
	case *types.Interface:
		for method := range kind.Methods() {
			fmt.Println(name, "needs", method.Name())
		}
	case *types.Signature:
		fmt.Println(name, "is a function") // the parameters of an option are not exported
	default:
		fmt.Println(name, "is", text(kind))
	}
}

// text leaves out the names of parameters and the path of the module, which a release changes.
func text(kind types.Type) string {
	function, isFunction := kind.(*types.Signature)
	if !isFunction {
		return types.TypeString(kind, (*types.Package).Name)
	}
	list := func(tuple *types.Tuple) string {
		var texts []string
		for variable := range tuple.Variables() {
			texts = append(texts, text(variable.Type()))
		}
		return strings.Join(texts, ", ")
	}
	parameters := list(function.Params())
	if function.Variadic() {
		parameters += "..."
	}
	return "func(" + parameters + ") (" + list(function.Results()) + ")"
}
