package main

import (
	"cmp"
	"go/ast"
	"go/constant"
	"go/doc/comment"
	"go/types"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// This file turns Go comments into the descriptions of the JSON Schemas. To write such a comment, know these rules:
//
//   - A field or constant is described by the comment at the end of its line, or else by the one above it. If it has
//     neither, it shares the nearest earlier comment that names it. Failing that, a field has the comment of its type.
//   - Names of fields and constants are replaced by what JSON has for them, and "nil" by "absent" or "null".
//   - The words "In Go," begin the part of a comment that only users of the library need. That part is left out.

// declarations is what the schemas need to know about the source. Its keys are names such as "verdicts.Verdict",
// "verdicts.PathResult.Kept" and "verdicts.Holds".
type declarations struct {
	types    map[string]*types.TypeName
	comments map[string]string
	// constants has the constants of each type. A group of untyped constants is under the name of its first one.
	constants map[string][]*types.Const
}

func qualifiedName(o types.Object) string { return o.Pkg().Name() + "." + o.Name() }

// loadDeclarations reads the packages whose types appear in JSON.
func loadDeclarations(t *testing.T) declarations {
	t.Helper()
	// With NeedDeps, the dependencies are read from their source, so that nothing has to be compiled.
	config := &packages.Config{
		Dir:  root,
		Env:  append(os.Environ(), "GOOS=linux", "GOARCH=amd64", "CGO_ENABLED=0"),
		Mode: packages.NeedName | packages.NeedSyntax | packages.NeedTypes | packages.NeedImports | packages.NeedDeps,
	}
	folders := []string{
		"./internal/verdicts", "./internal/divergence", "./internal/forensics", "./internal/histories", "./internal/kafkalogs",
		"./internal/reports", "./internal/metadata/kafkameta", "./internal/driving/kafkacompare",
	}
	loaded, err := packages.Load(config, folders...)
	if err != nil || packages.PrintErrors(loaded) > 0 {
		t.Fatal("cannot load the source: ", err)
	}
	// The order matters, because the first of two constants with the same value is described, if it has a comment.
	slices.SortFunc(loaded, func(a, b *packages.Package) int { return cmp.Compare(a.PkgPath, b.PkgPath) })
	d := declarations{map[string]*types.TypeName{}, map[string]string{}, map[string][]*types.Const{}}
	for _, p := range loaded {
		for _, file := range p.Syntax {
			for _, declaration := range file.Decls {
				if group, ok := declaration.(*ast.GenDecl); ok {
					d.addTypes(p.Types, group)
					d.addConstants(p.Types, group)
				}
			}
		}
	}
	return d
}

func (d declarations) addTypes(p *types.Package, group *ast.GenDecl) {
	for _, s := range group.Specs {
		spec, ok := s.(*ast.TypeSpec)
		if !ok {
			continue
		}
		name := p.Name() + "." + spec.Name.Name
		d.types[name] = p.Scope().Lookup(spec.Name.Name).(*types.TypeName)
		d.comments[name] = cmp.Or(spec.Doc, group.Doc).Text()
		fields, ok := spec.Type.(*ast.StructType)
		if !ok {
			continue
		}
		var earlier []string
		for _, field := range fields.Fields.List {
			for _, id := range field.Names {
				d.comments[name+"."+id.Name] = cmp.Or(field.Comment.Text(), field.Doc.Text(), lastThatNames(earlier, id.Name))
			}
			earlier = append(earlier, field.Doc.Text())
		}
	}
}

func (d declarations) addConstants(p *types.Package, group *ast.GenDecl) {
	var earlier []string
	for _, s := range group.Specs {
		spec, ok := s.(*ast.ValueSpec)
		if !ok {
			return
		}
		c, ok := p.Scope().Lookup(spec.Names[0].Name).(*types.Const)
		if !ok {
			continue
		}
		key := p.Name() + "." + group.Specs[0].(*ast.ValueSpec).Names[0].Name
		if named, ok := types.Unalias(c.Type()).(*types.Named); ok {
			key = qualifiedName(named.Obj())
		}
		d.constants[key] = append(d.constants[key], c)
		doc := spec.Doc
		if !group.Lparen.IsValid() { // The parser gives the comment of a single constant to its declaration.
			doc = group.Doc
		}
		d.comments[qualifiedName(c)] = cmp.Or(spec.Comment.Text(), doc.Text(), lastThatNames(earlier, c.Name()))
		earlier = append(earlier, spec.Doc.Text())
	}
}

// lastThatNames returns the last of the comments that contains a name, or "".
func lastThatNames(comments []string, name string) string {
	for _, text := range slices.Backward(comments) {
		if slices.Contains(goName.FindAllString(text, -1), name) {
			return text
		}
	}
	return ""
}

var (
	// goName matches what may be an exported name, such as Kept, PathResult.Kept, verdicts.Holds or [Final].
	goName     = regexp.MustCompile(`\[?\b([a-z]+\.)?[A-Z]\w*(\.[A-Z]\w*)?\]?`)
	goOnlyPart = regexp.MustCompile(`(?s)\bIn\sGo,.*`)
	wordNil    = regexp.MustCompile(`\bnil\b`)
)

// describe turns a comment of package p into a description. fields is the struct whose fields it may name, or nil.
func (d declarations) describe(text string, p *types.Package, fields *types.Struct) string {
	text = goOnlyPart.ReplaceAllString(text, "")
	text = goName.ReplaceAllStringFunc(text, func(match string) string {
		name := strings.Trim(match, "[]")
		if inJSON := d.nameInJSON(name, p, fields); inJSON != "" {
			return "`" + inJSON + "`"
		}
		return name
	})
	printer := comment.Printer{TextWidth: -1}
	unwrapped := printer.Text(new(comment.Parser).Parse(text))
	text = strings.TrimSpace(string(unwrapped))
	if text == "" {
		return ""
	}
	if !strings.HasSuffix(text, ".") && !strings.Contains(text, "\n") {
		text += "."
	}
	return strings.ToUpper(text[:1]) + text[1:]
}

// nameInJSON returns the JSON name of a field or the value of a constant. It returns "" for any other name.
func (d declarations) nameInJSON(name string, p *types.Package, fields *types.Struct) string {
	if typeName, fieldName, ok := strings.Cut(name, "."); ok {
		owner := d.types[p.Name()+"."+typeName]
		if owner == nil {
			return ""
		}
		fields, _ = owner.Type().Underlying().(*types.Struct)
		name = fieldName
	}
	if key := keyOfField(fields, name); key != "" {
		return key
	}
	c, ok := p.Scope().Lookup(name).(*types.Const)
	if !ok {
		return ""
	}
	// Typed numbers have names such as JSON and ZooKeeper, which comments also use as ordinary words.
	if _, isTyped := c.Type().(*types.Named); isTyped && c.Val().Kind() != constant.String {
		return ""
	}
	return valueInJSON(c)
}

// keyOfField returns the JSON name of a field of a struct, or of a struct that it embeds. It returns "" if there is no such
// field. fields may be nil.
func keyOfField(fields *types.Struct, name string) string {
	for i := 0; fields != nil && i < fields.NumFields(); i++ {
		field := fields.Field(i)
		if key, _ := jsonTag(fields, i); field.Name() == name && key != "-" && !field.Embedded() {
			return key
		}
		if embedded, ok := field.Type().Underlying().(*types.Struct); ok && field.Embedded() {
			if key := keyOfField(embedded, name); key != "" {
				return key
			}
		}
	}
	return ""
}

// jsonTag returns the JSON name of a field, and whether an empty value is omitted.
func jsonTag(fields *types.Struct, i int) (name string, isOmitted bool) {
	name, options, _ := strings.Cut(reflect.StructTag(fields.Tag(i)).Get("json"), ",")
	return cmp.Or(name, fields.Field(i).Name()), strings.Contains(options, "omit")
}

// valueInJSON returns the text that stands for a constant in JSON.
func valueInJSON(c *types.Const) string {
	if c.Val().Kind() == constant.String {
		return constant.StringVal(c.Val())
	}
	number, _ := constant.Int64Val(constant.ToInt(c.Val()))
	switch types.TypeString(c.Type(), (*types.Package).Name) {
	case "histories.Traits":
		return histories.Traits(number).String()
	case "kafkameta.Kind":
		name, _ := kafkameta.Kind(number).MarshalText()
		return string(name)
	}
	return c.Val().String()
}
